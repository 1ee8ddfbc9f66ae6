// The command line that does the same as a request.
import type { Args, Command, Parameter } from "../api/types";
import { durationWord } from "../shared/format";

/** The command line reads these parameters from files. */
const FROM_FILES: Record<string, string[]> = {
  user_data: ["--cloud-init", "FILE"], ssh_keys: ["--ssh-key", "FILE"], definition: ["FILE"],
};

export function quote(word: string): string {
  return /^[\w+./:@,=-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

export function textsOf(value: unknown): string[] {
  return [value].flat().map(String);
}

/** The request's path with its parameter filled in, and the other parameters. */
export function splitRoute(command: Command, args: Args): [string, Args] {
  const rest = { ...args };
  const path = command.path.replace(/\{(\w+)\}/, (whole, key: string) => {
    delete rest[key];
    return key in args ? encodeURIComponent(String(args[key])) : whole;
  });
  if (command.method !== "GET") return [path, rest];
  const query = Object.entries(rest).flatMap(([key, value]) =>
    textsOf(value).map((text) => `${key}=${encodeURIComponent(text)}`));
  return [query.length ? `${path}?${query.join("&")}` : path, {}];
}

function optionWords(parameter: Parameter, value: unknown): string[] {
  const option = `--${parameter.option}`;
  if (parameter.secret) return [option, parameter.word ?? "SECRET"];
  switch (parameter.kind) {
  case "flag": return value ? [option] : [];
  case "word": return value === parameter.option ? [option] : [];
  case "duration": return [option, durationWord(Number(value))];
  case "list": return [option, textsOf(value).join(",")];
  default: return textsOf(value).flatMap((text) => [option, text]);
  }
}

/** The words after "essaim", or null if only the API takes these parameters. */
export function commandWords(command: Command, args: Args): string[] | null {
  const positional: string[] = [], options: string[] = [];
  for (const parameter of command.parameters) {
    const { key } = parameter, value = args[key];
    if (key === "confirm" && parameter.type === "text") continue; // A pasted command should ask again.
    if (value === undefined) {
      if (parameter.positional && parameter.required) positional.push(parameter.word ?? key);
    } else if (parameter.option) options.push(...optionWords(parameter, value));
    else if (parameter.secret) continue; // The command line prompts for it.
    else if (parameter.positional || (command.name === "kv put" && key === "value")) positional.push(...textsOf(value));
    else if (FROM_FILES[key]) options.push(...FROM_FILES[key]);
    else return null;
  }
  const words = positional.some((word) => word.startsWith("-")) ? [...options, "--", ...positional]
    : [...positional, ...options];
  return [...command.name.split(" "), ...words];
}

export function essaim(words: string[]): string {
  return ["essaim", ...words].map(quote).join(" ");
}

function curl(command: Command, args: Args): string {
  const secrets = command.parameters.filter(({ key, secret }) => secret && key in args);
  const [path, body] = splitRoute(command, { ...args, ...Object.fromEntries(secrets.map(({ key }) => [key, "…"])) });
  const data = Object.keys(body).length ? ["-d", JSON.stringify(body)] : [];
  return ["curl", "--unix-socket", "/run/essaim/essaim.sock", "-X", command.method, ...data, `http://localhost${path}`]
    .map(quote).join(" ");
}

export function commandLine(command: Command, args: Args): string {
  if (command.name === "vm many" && args.action) {
    const { action, names = [], ...rest } = args;
    const options = commandWords(command, rest)?.slice(2) ?? [];
    return essaim(["vm", ...textsOf(action), ...textsOf(names), ...options]);
  }
  const words = command.internal ? null : commandWords(command, args);
  return words ? essaim(words) : curl(command, args);
}
