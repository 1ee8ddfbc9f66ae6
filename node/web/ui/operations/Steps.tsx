import { hasEnded } from "../api/operations";
import { url } from "../api/request";
import { useResource } from "../api/resources";
import type { Operation } from "../api/types";
import { capital, time } from "../shared/format";
import { Card, Note, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { Table } from "../shared/Table";

const TONES = { started: "idle", done: "good", failed: "bad", undoing: "warn" } as const;

interface Line { node: string; time_ms: number; event: keyof typeof TONES; text: string; why?: string }

/** A step's start and its end become one row. */
function rowsOf(lines: Line[]): Line[] {
  const rows: Line[] = [], latest = new Map<string, Line>();
  for (const line of lines) {
    const begun = latest.get(line.node), row = { ...line };
    if (begun?.event === "started" && (line.event === "done" || line.event === "failed")) {
      Object.assign(begun, { event: line.event, why: line.event === "failed" ? line.text : undefined });
    } else {
      rows.push(row);
      latest.set(line.node, row);
    }
  }
  return rows;
}

export function Steps({ title, operation }: { title: string; operation: Operation }) {
  const loaded = useResource<{ steps: Line[]; silent: string[] }>(url`/v1/operations/${operation.operation ?? 0}/steps`,
    { on: /^operation-end/, everyMs: hasEnded(operation) ? 60_000 : 5000 });
  if (loaded.error?.code === "upgrade_required") return null;
  return <Card title={title}><Await loaded={loaded}>{({ steps, silent }) => <>
    {silent.length > 0 && <Note tone="warn">Steps may be missing: no answer from {silent.join(", ")}.</Note>}
    <Table name={title} rows={rowsOf(steps)} keyOf={({ node, time_ms }) => `${node} ${time_ms}`}
      empty="It has run no step on a host, or the hosts no longer remember it." columns={[
        { title: "Time", cell: (row) => time(row.time_ms), style: "wide" },
        { title: "Node", cell: (row) => row.node },
        { title: "State", cell: ({ event }) =>
          <State tone={TONES[event]}>{event === "undoing" ? "rollback" : event}</State> },
        { title: "Step", style: "wrap rest", cell: ({ text, why }) => <>{capital(text)}{why && `: ${why}`}</> },
      ]} />
  </>}</Await></Card>;
}
