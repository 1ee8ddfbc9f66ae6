// Inputs that choose from a list. They also show and accept values that the list lacks.
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { commaList, NONE } from "../shared/format";
import { Icon } from "../shared/Icon";
import type { Choices } from "./choices";
import { Choice, type Input, type Option, TextInput } from "./fields";
import { withGaps } from "./values";

const OTHER = "…";

function withUnlisted({ data }: Choices, values: string[]): Option[] {
  const unlisted = values.filter((value) => value && !data?.some(([known]) => known === value));
  return [...data ?? [], ...unlisted.map((value): Option => [value, data ? `${value} (not listed)` : value])];
}

function Unreadable({ choices: { error } }: { choices: Choices }) {
  return error ? <small>The list may be incomplete: {error.why || error.what}.</small> : null;
}

export function Picker({ choices, blank, ...input }: Input & { choices: Choices; blank?: string }) {
  const [typing, setTyping] = useState(false), box = useRef<HTMLDivElement>(null), { data, error } = choices;
  useLayoutEffect(() => box.current?.querySelector("input")?.focus(), [typing]);
  const choose = (value: string) => {
    setTyping(value === OTHER);
    if (value !== OTHER) input.set(value);
  };
  const empty = !data && !error ? "Loading…"
    : blank ?? (data?.length === 0 && !error ? "None found" : input.required ? "Choose…" : NONE);
  return <div ref={box} class="rows">
    <Choice {...input} name={typing ? "" : input.name} value={typing ? OTHER : input.value} set={choose} blank={empty}
      options={[...withUnlisted(choices, typing ? [] : [input.value]), [OTHER, "Other…"]]} />
    {typing && <TextInput {...input} />}
    <Unreadable choices={choices} />
  </div>;
}

/** The value is a list with commas. `every` is a word such as "all", which stands alone. */
export function Checkboxes({ choices, every, ...input }: Input & { choices: Choices; every?: Option }) {
  const chosen = commaList(input.value).filter((one) => one !== every?.[0]), [first] = useState(chosen);
  if (choices.data ? choices.data.length === 0 : choices.error) {
    return <><TextInput {...input} /><Unreadable choices={choices} /></>;
  }
  const options = withUnlisted(choices, [...new Set([...first, ...chosen])]);
  const toggle = (value: string) => input.set(options.map(([one]) => one)
    .filter((one) => chosen.includes(one) !== (one === value)).join(",") || (every?.[0] ?? ""));
  const box = ([value, label]: Option, checked: boolean, change: () => void) => <label key={value}>
    <input type="checkbox" name={input.name} value={value} checked={checked} onChange={change} />{label}
  </label>;
  return <div class="checkboxes">
    {every && box(every, input.value === every[0], () => input.set(every[0]))}
    {options.map((option) => box(option, chosen.includes(option[0]), () => toggle(option[0])))}
  </div>;
}

let rowsMade = 0;

/**
 * An input for each item of the value. A row keeps its own state when another is removed.
 * With `gap`, positions matter: rows cannot be removed, and an empty one has that value.
 */
export function Rows({ separator, gap, row, ...input }: Input & {
  separator: string; gap?: string; row: (input: Input) => VNode;
}) {
  const rowsOf = (value: string) =>
    value.split(separator).map((text) => ({ id: rowsMade++, text: text === gap ? "" : text }));
  const [rows, setRows] = useState(() => rowsOf(input.value));
  const change = (next: typeof rows) => {
    setRows(next);
    input.set(withGaps(next.map(({ text }) => text), gap ?? "").filter(Boolean).join(separator));
  };
  const remove = (id: number, button: Element) => {
    button.dispatchEvent(new Event("change", { bubbles: true })); // The dialog then holds on Escape.
    change(rows.filter((one) => one.id !== id));
  };
  return <div class="rows">
    {rows.map(({ id, text }, i) => <div key={id} class="row">
      {row({ ...input, value: text, required: input.required && i === 0,
        set: (value) => change(rows.map((one) => one.id === id ? { id, text: value } : one)) })}
      {rows.length > 1 && !gap && <button type="button" class="plain" aria-label="Remove the row"
        onClick={(event) => remove(id, event.currentTarget)}><Icon name="close" /></button>}
    </div>)}
    {(gap ?? rows.at(-1)?.text) && <button type="button" class="plain"
      onClick={() => setRows([...rows, ...rowsOf("")])}>
      <Icon name="plus" /><span class="label">Another</span>
    </button>}
  </div>;
}
