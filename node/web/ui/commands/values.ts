// A form holds every parameter as text. These functions turn that into the arguments of a request.
import type { Args, Parameter } from "../api/types";
import { capital, commaList, parseDuration } from "../shared/format";

export type Values = Record<string, string>;

/** Matches a value of that type while one of its parts is still empty. */
const UNFINISHED: [RegExp, RegExp][] =
  [[/^new_disk$/, /@$/m], [/^new_volume$/, /^\/|\/$/], [/_map$/, /=($|,)/m], [/^mount$/, /^:|:(:ro)?$/]];

export const NO_CD = "none";

/** Keeps each item at its position: `gap` stands for the empty ones before the last. */
export function withGaps(items: string[], gap: string): string[] {
  return items.slice(0, items.map(Boolean).lastIndexOf(true) + 1).map((item) => item || gap);
}

export function labelOf({ label }: Parameter): string {
  return capital(label);
}

/** Undefined if the text is not valid. */
function convert(parameter: Parameter, text: string): unknown {
  if (parameter.kind === "duration") return parseDuration(text.trim()) ?? undefined;
  if (parameter.value_type === "iso" && text === "") return [NO_CD]; // This ejects the CDs.
  switch (parameter.type) {
  case "flag": return text !== "";
  case "number": return /^\d+$/.test(text.trim()) ? Number(text) : undefined;
  case "texts": return parameter.kind === "list" ? commaList(text) : text.split("\n").filter(Boolean);
  case "text": return text;
  default:
    try {
      return JSON.parse(text);
    } catch {
      return undefined;
    }
  }
}

export function errorOf(parameter: Parameter, text: string): string | undefined {
  if (text === "" || convert(parameter, text) !== undefined) return undefined;
  if (parameter.kind === "duration") return "Enter a duration, such as 90s, 1h30m or 7d.";
  return parameter.type === "number" ? "Enter a whole number." : "Enter valid JSON.";
}

/** Only values that differ from `current` are sent, so an edit does not undo what somebody else has changed. */
export function argsOf(parameters: Parameter[], values: Values, current: Values = {}): Args {
  const args: Args = {};
  for (const parameter of parameters) {
    const text = values[parameter.key] ?? "", value = convert(parameter, text);
    if (text !== (current[parameter.key] ?? "") && value !== undefined) args[parameter.key] = value;
  }
  return args;
}

export function isComplete(parameters: Parameter[], values: Values): boolean {
  return parameters.every((parameter) => {
    const text = values[parameter.key] ?? "";
    if (UNFINISHED.some(([type, value]) => type.test(parameter.value_type) && value.test(text))) return false;
    return text === "" ? !parameter.required : !errorOf(parameter, text);
  });
}
