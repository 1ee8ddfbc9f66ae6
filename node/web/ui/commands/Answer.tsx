import { capital, NONE } from "../shared/format";
import { Fact, Facts } from "../shared/parts";
import { Table } from "../shared/Table";

type Row = Record<string, unknown>;

function isRow(value: unknown): value is Row {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function plain(value: unknown): string {
  if (value == null || value === "") return NONE;
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (Array.isArray(value)) return value.map(plain).join(", ") || NONE;
  return typeof value === "string" ? value : JSON.stringify(value);
}

const title = (key: string) => capital(key.replaceAll("_", " "));

/** Shows any JSON: objects as lists of facts, and arrays of objects as tables. */
export function Answer({ value, name }: { value: unknown; name: string }) {
  if (isRow(value)) {
    return <Facts>{Object.entries(value).map(([key, part]) =>
      <Fact key={key} name={title(key)}><Answer value={part} name={`${name} ${key}`} /></Fact>)}</Facts>;
  }
  if (!Array.isArray(value) || !value.every(isRow)) return <span class="lines">{plain(value)}</span>;
  const rows = value.map((row, index) => ({ row, index }));
  return <Table<{ row: Row; index: number }> name={name} rows={rows} keyOf={({ index }) => index} empty="None."
    columns={[...new Set(value.flatMap((row) => Object.keys(row)))].map((key) => ({
      title: title(key), value: ({ row }) => typeof row[key] === "number" ? row[key] : plain(row[key]),
    }))} />;
}
