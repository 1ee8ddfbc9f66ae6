import { useAudit, useOpenOperations } from "../api/cluster";
import { hasEnded } from "../api/operations";
import { useProgress } from "../api/progress";
import { session } from "../api/request";
import type { Loaded } from "../api/resources";
import type { Operation } from "../api/types";
import { Action } from "../commands/Action";
import { duration, NONE, size, time } from "../shared/format";
import { Progress, State, type Tone } from "../shared/parts";
import { link } from "../shared/route";
import { type Column, Table } from "../shared/Table";

const TONES: Record<string, Tone> = { done: "good", failed: "bad", undone: "bad", refused: "bad", unknown: "bad" };
export const UNDONE = "It failed or was cancelled, and was rolled back.";

export const hasFailed = ({ state }: { state: string }) => TONES[state] === "bad";

/** A host's recording of a definition is routine, so only the audit log lists it. */
const isRoutine = ({ verb, noun, state }: Operation) => noun === "vm" && verb === "sync" && state === "done";

/** The open operations with their progress, and then the ended ones, newest first. */
export function useRecentOperations(lines: number): Loaded<Operation[]> {
  const audit = useAudit(lines), open = useOpenOperations().data ?? [];
  const numbers = new Set(open.map(({ operation }) => operation));
  const others = audit.data?.filter((one) => one.operation !== null && !numbers.has(one.operation) && !isRoutine(one));
  return { ...audit, data: others && [...others, ...open].reverse() };
}

const commandOf = ({ noun, verb }: Operation) => `${noun} ${verb}`.trim();

export function operationTitle(operation: Operation): string {
  return `${commandOf(operation)} ${operation.subject}`;
}

export function OperationState({ operation }: { operation: Operation }) {
  const { state } = operation, reported = useProgress(operation);
  const undoing = !hasEnded(operation) && (operation.undoing || reported.undoing);
  return <State tone={TONES[state] ?? "busy"} title={state === "undone" ? UNDONE : undefined}>
    {undoing ? "undoing" : state}
  </State>;
}

export function OperationProgress({ operation }: { operation: Operation }) {
  const { progress, phase, waits, done_bytes = 0, total_bytes } = useProgress(operation);
  return <span class="meter">
    <Progress done={progress} />
    <span class="muted">
      {[waits || phase, total_bytes && `${size(done_bytes)} of ${size(total_bytes)}`].filter(Boolean).join(", ")}
    </span>
  </span>;
}

export function CancelOperation({ operation, look }: { operation: Operation; look?: "plain" }) {
  const user = session.value, admin = user?.role === "admin";
  const unless = !admin && operation.who !== `user ${user?.user}` && "Only an admin may cancel another's operation.";
  if (operation.state === "cancelling") {
    return <Action command="op cancel" label="Abandon…" look={look} title={`Abandon ${operationTitle(operation)}`}
      verb="Abandon" args={{ operation: operation.operation, abandon: true }} machines={[]}
      unless={!admin && "Only an admin may give up an operation whose node is lost."} />;
  }
  return hasEnded(operation) ? null : <Action command="op cancel" label="Cancel" look={look} danger unless={unless}
    fields={admin ? undefined : []} machines={[]}
    title={`Cancel ${operationTitle(operation)}`} verb="Cancel the operation"
    args={{ operation: operation.operation }} />;
}

const lasted = (operation: Operation) => operation.lasted_ms ?? operation.age_ms;

const COLUMNS: Column<Operation>[] = [
  { title: "Time", value: ({ asked }) => asked ?? "", cell: ({ asked }) => time(asked), style: "wide" },
  { title: "Command", value: commandOf, cell: (row) => row.operation === null ? commandOf(row)
    : <a class="name" href={link("operations", row.operation)}>{commandOf(row)}</a> },
  { title: "Subject", value: ({ subject }) => subject, style: "wrap" },
  { title: "User", value: ({ who }) => who, style: "wide" },
  { title: "From", value: ({ from }) => from, style: "wide" },
  { title: "Took", value: (row) => lasted(row) ?? -1, style: "number wide",
    cell: (row) => lasted(row) === undefined ? NONE : duration(Math.max(0, lasted(row) ?? 0)) },
  { title: "State", value: ({ state }) => state, cell: (row) => <OperationState operation={row} /> },
  { title: "Progress or result", style: "wide fill", cell: (row) => hasEnded(row)
    ? <span class="muted" title={row.text}>{row.text}</span> : <OperationProgress operation={row} /> },
  { title: "", style: "end", cell: (row) => <CancelOperation operation={row} look="plain" /> },
];

export function OperationTable({ name, rows, empty = "No operations yet." }: {
  name: string; rows: Operation[]; empty?: string;
}) {
  return <Table name={name} rows={rows} columns={COLUMNS} empty={empty}
    keyOf={(row) => row.operation ?? `${row.index} ${row.asked} ${row.subject}`} />;
}
