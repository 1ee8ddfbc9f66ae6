// The inputs of forms.
import { type ComponentChildren, createContext, type InputHTMLAttributes } from "preact";
import type { Args, Command, Parameter } from "../api/types";
import { lazy } from "../shared/lazy";
import type { Children } from "../shared/parts";
import type { Values } from "./values";

export interface Input {
  name: string; value: string; set: (value: string) => void; required?: boolean; "aria-label"?: string;
}
export type Option = [value: string, label: string, disabled?: boolean];

/** A `group` has several inputs, each with a label of its own. */
export function Field({ label, help, error, group, children }: Children & {
  label: string; help?: ComponentChildren; error?: string; group?: boolean;
}) {
  const contents = <>
    <span>{label}</span>
    <div>{children}{error ? <small class="bad">{error}</small> : help && <small>{help}</small>}</div>
  </>;
  return group ? <div class="field" role="group" aria-label={label}>{contents}</div>
    : <label class="field">{contents}</label>;
}

export function TextInput({ set, ...rest }: Input & {
  placeholder?: string; type?: "password" | "datetime-local" | "number"; autocomplete?: string;
}) {
  // Preact declares the attributes separately for each type of input, so a union of types needs the cast.
  return <input autocomplete="off" autocapitalize="off" spellcheck={false} {...rest as InputHTMLAttributes}
    onInput={(event) => set(event.currentTarget.value)} />;
}

export function TextArea({ set, ...rest }: Input & { placeholder?: string; rows: number }) {
  return <textarea spellcheck={false} {...rest} onInput={(event) => set(event.currentTarget.value)} />;
}

/** An option is a value, or a value and its label. `blank` is the label of the empty value. */
export function Choice({ set, options, blank, ...rest }: Input & { options: (string | Option)[]; blank?: string }) {
  return <select {...rest} onChange={(event) => set(event.currentTarget.value)}>
    {blank !== undefined && <option value="">{blank}</option>}
    {options.map((option): Option => typeof option === "string" ? [option, option] : option)
      .map(([value, label, disabled]) => <option key={value} value={value} disabled={disabled}>{label}</option>)}
  </select>;
}

export function Checkbox({ name, value, set, on = "yes" }: Input & { on?: string }) {
  return <input type="checkbox" name={name} checked={value === on}
    onChange={(event) => set(event.currentTarget.checked ? on : "")} />;
}

/** Tells the fields about the arguments that have no field, such as the guest whose disks they offer. */
export const DialogRequest = createContext<{ command: Command; args: Args } | undefined>(undefined);

export interface FieldsProps {
  command: Command; parameters: Parameter[]; values: Values; setValues: (values: Values) => void;
}

/** The generated part of a form. */
export const Fields = lazy<FieldsProps>(async () => (await import("./ParameterFields")).ParameterFields);

/** The command's parameters with these keys, in this order. */
export function parametersNamed(command: Command, keys: string[]): Parameter[] {
  return keys.flatMap((key) => command.parameters.filter((parameter) => parameter.key === key));
}

/** The parameters that a form offers, except for these keys. */
export function parametersExcept(command: Command, keys: string[]): Parameter[] {
  return command.parameters.filter(({ key }) => key !== "dry_run" && key !== "confirm" && !keys.includes(key));
}
