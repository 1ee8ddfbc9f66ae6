// The inputs of forms.
import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import { useMachines, useMembers, useStorages, useVolumes } from "../api/cluster";
import type { Command, Parameter } from "../api/types";
import { capital, durationWord, NONE } from "../shared/format";
import type { Children } from "../shared/parts";
import { errorOf, labelOf, type Values } from "./values";

const LONG_TEXTS = ["description", "definition", "user_data", "ssh_keys", "payload"];

interface Input { name: string; value: string; set: (value: string) => void; required?: boolean }

export function Field({ label, help, error, children }: Children & {
  label: string; help?: ComponentChildren; error?: string;
}) {
  return <label class="field">
    <span>{label}</span>
    <div>{children}{error ? <small class="bad">{error}</small> : help && <small>{help}</small>}</div>
  </label>;
}

export function TextInput({ set, suggestions, ...rest }: Input & {
  placeholder?: string; suggestions?: string[]; type?: "password" | "datetime-local"; autocomplete?: string;
  "aria-label"?: string;
}) {
  const id = useId();
  return <>
    <input autocomplete="off" autocapitalize="off" spellcheck={false} list={suggestions && id} {...rest}
      onInput={(event) => set(event.currentTarget.value)} />
    {suggestions && <datalist id={id}>{suggestions.map((text) => <option key={text} value={text} />)}</datalist>}
  </>;
}

export function TextArea({ set, ...rest }: Input & { placeholder?: string; rows: number }) {
  return <textarea spellcheck={false} {...rest} onInput={(event) => set(event.currentTarget.value)} />;
}

/** An option is a value, or a value and its label. `blank` is the label of the empty value. */
export function Choice({ set, options, blank, ...rest }: Input & {
  options: (string | [string, string])[]; blank?: string; "aria-label"?: string;
}) {
  return <select {...rest} onChange={(event) => set(event.currentTarget.value)}>
    {blank !== undefined && <option value="">{blank}</option>}
    {options.map((option) => typeof option === "string" ? [option, option] : option)
      .map(([value, label]) => <option key={value} value={value}>{label}</option>)}
  </select>;
}

export function Checkbox({ name, value, set, on = "yes" }: Input & { on?: string }) {
  return <input type="checkbox" name={name} checked={value === on}
    onChange={(event) => set(event.currentTarget.checked ? on : "")} />;
}

/** The names that exist for a parameter. The table has no types for them, so its placeholders and keys decide. */
function useSuggestions(command: Command, { key, word, is_node, positional }: Parameter): string[] | undefined {
  const members = useMembers().data, machines = useMachines().data;
  const storages = useStorages().data, volumes = useVolumes().data;
  const existing = positional && command.path.includes(`{${key}}`);
  const names = (list?: { name: string }[]) => [...new Set(list?.map(({ name }) => name))];
  if (is_node || word === "NODE" || key === "node") return names(members);
  if (word === "STORAGE" || (existing && command.noun === "storage")) return names(storages?.declared);
  if (existing && command.noun === "vm") return names(machines?.vms);
  if (key === "iso" || key === "image" || (key === "volume" && (existing || !positional))) {
    return [...new Set(volumes?.recorded.map(({ storage, name }) => `${storage}/${name}`))];
  }
  return undefined;
}

function placeholderOf(parameter: Parameter): string {
  if (parameter.default == null) return parameter.secret ? "" : parameter.word ?? "";
  return parameter.kind === "duration" ? durationWord(Number(parameter.default)) : String(parameter.default);
}

/** One input for each line of the value, and an empty one for the next. */
function ManyInputs({ value, set, required, ...rest }: Input & { placeholder: string; suggestions?: string[] }) {
  const lines = value === "" ? [""] : [...value.split("\n"), ""];
  const change = (at: number, text: string) =>
    set(lines.map((line, i) => i === at ? text : line).join("\n").replace(/\n+$/, ""));
  return <>{lines.map((line, i) =>
    <TextInput key={i} {...rest} required={required && i === 0} value={line} set={(text) => change(i, text)} />)}</>;
}

function ParameterInput({ command, parameter, ...input }: Input & { command: Command; parameter: Parameter }) {
  const suggestions = useSuggestions(command, parameter), placeholder = placeholderOf(parameter);
  if (parameter.type === "flag") return <Checkbox {...input} />;
  if (parameter.kind === "word") return <Checkbox {...input} on={parameter.option ?? ""} />;
  if (parameter.secret) return <TextInput {...input} type="password" autocomplete="new-password" />;
  if (parameter.choices?.length) {
    const blank = parameter.default ? `${placeholder} (default)` : NONE;
    return <Choice {...input} options={parameter.choices} blank={blank} />;
  }
  if (parameter.type.startsWith("object")) return <TextArea {...input} rows={4} placeholder="JSON" />;
  if (LONG_TEXTS.includes(parameter.key)) return <TextArea {...input} rows={4} />;
  const Text = parameter.type === "texts" && parameter.kind !== "list" ? ManyInputs : TextInput;
  return <Text {...input} placeholder={placeholder} suggestions={suggestions} />;
}

/** A help text that begins with a value keeps that value's case. */
function helpOf({ help, choices }: Parameter): string | null {
  const first = help?.split(" ")[0] ?? "";
  return !help || /[,:]$/.test(first) || choices?.includes(first) ? help : capital(help);
}

/** The generated part of a form. */
export function Fields({ command, parameters, values, setValues }: {
  command: Command; parameters: Parameter[]; values: Values; setValues: (values: Values) => void;
}) {
  return <>{parameters.map((parameter) => {
    const { key, required } = parameter, value = values[key] ?? "";
    return <Field key={key} label={labelOf(parameter)} help={helpOf(parameter)} error={errorOf(parameter, value)}>
      <ParameterInput command={command} parameter={parameter} name={key} value={value} required={required}
        set={(text) => setValues({ ...values, [key]: text })} />
    </Field>;
  })}</>;
}

/** The command's parameters with these keys, in this order. */
export function parametersNamed(command: Command, keys: string[]): Parameter[] {
  return keys.flatMap((key) => command.parameters.filter((parameter) => parameter.key === key));
}

/** The parameters that a form offers, except for these keys. */
export function parametersExcept(command: Command, keys: string[]): Parameter[] {
  return command.parameters.filter(({ key }) => key !== "dry_run" && key !== "confirm" && !keys.includes(key));
}
