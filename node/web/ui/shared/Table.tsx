import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { compareText } from "./format";
import { Icon } from "./Icon";
import { Empty } from "./parts";
import { Store, useStore } from "./store";

const BATCH = 30; // About one screen. Further rows are drawn when the end scrolls into view.

export interface Column<T> {
  title: string;
  /** The sort key. It is also the cell's contents if there is no `cell`. */
  value?: (row: T) => string | number;
  cell?: (row: T) => ComponentChildren;
  /** "number" aligns right, "wide" is hidden on a phone, "wrap" may take several lines, and "end" holds buttons. */
  style?: string;
}

interface View { column: string; descending: boolean; limit: number; query: string }

const views = new Map<string, Store<View>>();

/** A table's order, filter and length outlast its page, so that going back finds the same place. */
function viewOf(name: string): Store<View> {
  const view = views.get(name) ?? new Store({ column: "", descending: false, limit: BATCH, query: "" });
  views.set(name, view);
  return view;
}

/** The search text of the table with that name, and the box that edits it. */
export function useFilter(name: string, placeholder = "Filter"): [string, ComponentChildren] {
  const store = viewOf(name), { query } = useStore(store);
  return [query, <label class="filter">
    <Icon name="search" />
    <input type="search" value={query} placeholder={placeholder} aria-label={`Filter ${name}`} spellcheck={false}
      onInput={(event) => store.set({ ...store.value, query: event.currentTarget.value, limit: BATCH })} />
  </label>];
}

function sorted<T>(rows: T[], value: Column<T>["value"], descending: boolean): T[] {
  if (!value) return rows;
  const compare = (a: string | number, b: string | number) =>
    typeof a === "number" && typeof b === "number" ? a - b : compareText(String(a), String(b));
  return [...rows].sort((a, b) => compare(value(a), value(b)) * (descending ? -1 : 1));
}

function MoreRows({ store, left }: { store: Store<View>; left: number }) {
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver(([entry]) => entry?.isIntersecting && button.current?.click());
    if (button.current) observer.observe(button.current);
    return () => observer.disconnect();
  }, [left]);
  return <button ref={button} type="button" class="plain more-rows"
    onClick={() => store.set({ ...store.value, limit: store.value.limit + 4 * BATCH })}>
    Show more ({left} left)
  </button>;
}

function Heading<T>({ column, store }: { column: Column<T>; store: Store<View> }) {
  const view = store.value, current = view.column === column.title;
  if (!column.value) return <th class={column.style}>{column.title}</th>;
  return <th class={column.style} aria-sort={current ? (view.descending ? "descending" : "ascending") : undefined}>
    <button type="button"
      onClick={() => store.set({ ...view, column: column.title, descending: current && !view.descending })}>
      {column.title}
    </button>
  </th>;
}

export interface Selection<T> {
  keys: Set<string>; set: (keys: Set<string>) => void; keyOf: (row: T) => string;
}

function Select<T>({ rows, selection, label }: { rows: T[]; selection: Selection<T>; label: string }) {
  const keys = rows.map(selection.keyOf), all = keys.every((key) => selection.keys.has(key));
  const toggle = () => {
    const next = new Set(selection.keys);
    keys.forEach((key) => all ? next.delete(key) : next.add(key));
    selection.set(next);
  };
  return <input type="checkbox" checked={all} onChange={toggle} aria-label={`Select ${label}`}
    indeterminate={!all && keys.some((key) => selection.keys.has(key))} />;
}

export function Table<T>({ name, rows, columns, keyOf, empty, isStale, selection }: {
  name: string; rows: T[]; columns: Column<T>[]; keyOf: (row: T) => string | number; empty: ComponentChildren;
  isStale?: (row: T) => boolean; selection?: Selection<T>;
}) {
  const store = viewOf(name), view = useStore(store);
  if (rows.length === 0) return <Empty>{view.query ? "Nothing matches the filter." : empty}</Empty>;
  const order = columns.find((column) => column.title === view.column)?.value;
  return <div class="table">
    <table aria-label={name}>
      <thead><tr>
        {selection && <th class="select"><Select rows={rows} selection={selection} label="all" /></th>}
        {columns.map((column) => <Heading key={column.title} column={column} store={store} />)}
      </tr></thead>
      <tbody>
        {sorted(rows, order, view.descending).slice(0, view.limit).map((row) =>
          <tr key={keyOf(row)} class={isStale?.(row) ? "stale" : undefined}>
            {selection &&
              <td class="select"><Select rows={[row]} selection={selection} label={selection.keyOf(row)} /></td>}
            {columns.map((column) =>
              <td key={column.title} class={column.style}>{(column.cell ?? column.value)?.(row)}</td>)}
          </tr>)}
      </tbody>
    </table>
    {rows.length > view.limit && <MoreRows store={store} left={rows.length - view.limit} />}
  </div>;
}
