// Inputs for values of several parts. Each reads and writes the command line's text, such as 20G@fast.
import { useState } from "preact/hooks";
import { commaList } from "../shared/format";
import { type Choices, useChoices } from "./choices";
import { Checkbox, Choice, type Input, type Option, TextInput } from "./fields";
import { Checkboxes, Picker } from "./pickers";

const UNITS: Option[] = [["K", "KiB"], ["M", "MiB"], ["G", "GiB"], ["T", "TiB"]];
const RULES: Option[] = [["", "Latest"], ["d", "Daily"], ["w", "Weekly"], ["m", "Monthly"], ["y", "Yearly"]];
const DAYS = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"].map((day): Option => [day.toLowerCase(), day]);

/** The parts are kept as they were entered, because a half-filled form has no text that could be split again. */
function useParts<Key extends string>(input: Input, first: Record<Key, string>,
  join: (parts: Record<Key, string>) => string) {
  const [parts, setParts] = useState(first);
  return (key: Key, label?: string): Input => ({
    name: label ? `${input.name}_${key}` : input.name, "aria-label": label ?? input["aria-label"], value: parts[key],
    set: (text) => {
      setParts({ ...parts, [key]: text });
      input.set(join({ ...parts, [key]: text }));
    },
  });
}

/** A unit that is typed, as in "512M", overrides the chosen one. A stored value may be in bytes, or lack its unit. */
export function Size({ rate, placeholder, ...input }: Input & { rate?: boolean; placeholder?: string }) {
  const [, number = input.value, unit = rate ? "M" : "G"] = /^([\d.]+)([BKMGT]?)$/.exec(input.value) ?? [];
  const [first] = useState(unit), units: Option[] = first === "B" || !first ? [["B", "B"], ...UNITS] : UNITS;
  const hasUnit = (text: string) => /[a-z]/i.test(text);
  const part = useParts(input, { number, unit }, (parts) =>
    parts.number.trim() && parts.number.trim() + (hasUnit(parts.number) ? "" : parts.unit));
  return <div class="size">
    <TextInput {...part("number")} required={input.required} placeholder={placeholder} />
    {!hasUnit(part("number").value) && <Choice {...part("unit", "Unit")} blank={first ? undefined : "No unit"}
      options={units.map(([value, label]) => [value, label + (rate ? "/s" : "")])} />}
  </div>;
}

export function NewDisk(input: Input) {
  const [size = "", storage = ""] = input.value.split("@");
  const part = useParts(input, { size, storage }, (parts) => parts.size && `${parts.size}@${parts.storage}`);
  return <div class="pair">
    <Size {...part("size")} placeholder="Size" />
    <Picker {...part("storage", "Storage")} choices={useChoices("storage")} blank="Storage…" />
  </div>;
}

export function NewVolume(input: Input) {
  const [storage = "", name = ""] = input.value.split("/");
  const part = useParts(input, { storage, name }, (parts) => parts.name && `${parts.storage}/${parts.name}`);
  return <div class="pair">
    <TextInput {...part("name")} placeholder="Name" />
    <Picker {...part("storage", "Storage")} choices={useChoices("storage")} blank="Storage…" />
  </div>;
}

/** `all` is the label of the empty source. */
export function Mapping({ sources, targets, all, ...input }: Input & {
  sources: Choices; targets: Choices; all: string;
}) {
  const [, from = "", to = input.value] = /^(.*)=(.*)$/.exec(input.value) ?? [];
  const part = useParts(input, { from, to }, (parts) => parts.from ? `${parts.from}=${parts.to}` : parts.to);
  return <div class="pair">
    <Picker {...part("from", "Source")} choices={sources} blank={all} />
    <Picker {...part("to")} choices={targets} blank={part("from").value ? "Choose…" : undefined} />
  </div>;
}

export function KeyValue({ optional, ...input }: Input & { optional: boolean }) {
  const [, key = input.value, text = ""] = /^(.*?)=(.*)$/.exec(input.value) ?? [];
  const part = useParts(input, { key, text }, (parts) =>
    parts.text || (parts.key && !optional) ? `${parts.key}=${parts.text}` : parts.key);
  return <div class="pair">
    <TextInput {...part("key")} placeholder="Key" /><TextInput {...part("text", "Value")} placeholder="Value" />
  </div>;
}

export function Mount(input: Input) {
  const [host = "", guest = "", mode = ""] = input.value.split(":");
  const part = useParts(input, { host, guest, mode }, (parts) =>
    (parts.host || parts.guest) && `${parts.host}:${parts.guest}${parts.mode && `:${parts.mode}`}`);
  return <>
    <div class="captioned">
      <label><small>On the host</small><TextInput {...part("host", "On the host")} placeholder="/tank/photos" /></label>
      <label><small>In the guest</small><TextInput {...part("guest", "In the guest")} placeholder="/photos" /></label>
    </div>
    <div class="checkboxes"><label><Checkbox {...part("mode", "Read-only")} on="ro" />Read-only</label></div>
  </>;
}

export function Retention(input: Input) {
  const given = new Map(commaList(input.value).map((rule) => [rule.replace(/^\d+/, ""), String(parseInt(rule))]));
  const part = useParts(input, Object.fromEntries(RULES.map(([unit]) => [unit, given.get(unit) ?? ""])), (counts) =>
    RULES.filter(([unit]) => Number(counts[unit]) !== 0).map(([unit]) => `${counts[unit]?.trim()}${unit}`).join(","));
  return <div class="captioned">{RULES.map(([unit, label]) =>
    <label key={unit}><small>{label}</small><TextInput {...part(unit, label)} type="number" /></label>)}</div>;
}

export function Weekdays(input: Input) {
  return <Checkboxes {...input} choices={{ data: DAYS }} every={["all", "All"]} />;
}
