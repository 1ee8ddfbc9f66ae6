import { useAudit } from "../api/cluster";
import { hasEnded } from "../api/operations";
import { url } from "../api/request";
import { useResource } from "../api/resources";
import type { Operation } from "../api/types";
import { textsOf } from "../commands/commandLine";
import { duration, matches, time } from "../shared/format";
import { Card, Fact, Facts, Note, Page } from "../shared/parts";
import { Await, ResultText } from "../shared/Problem";
import { link } from "../shared/route";
import { useFilter } from "../shared/Table";
import {
  CancelOperation, hasFailed, OperationProgress, OperationState, OperationTable, operationTitle, UNDONE,
  useRecentOperations,
} from "./OperationTable";
import { Steps } from "./Steps";

const AUDIT_LINES = 1000;
const FAILED_PARTS_MAX = 3; // The steps of each take a question to every member.

export function OperationsPage() {
  return <Page title="Operations" actions={<a href="#/audit">Audit log</a>}>
    <Await loaded={useRecentOperations(100)}>{(all) => <>
      <Card title="Running">
        <OperationTable name="running" rows={all.filter((one) => !hasEnded(one))} empty="Nothing is running." />
      </Card>
      <Card title="Finished"><OperationTable name="finished" rows={all.filter(hasEnded)} /></Card>
    </>}</Await>
  </Page>;
}

export function AuditPage() {
  const [query, filter] = useFilter("audit log");
  const shown = (row: Operation) =>
    matches([operationTitle(row), row.who, row.from, row.state, row.text].join(" "), query);
  return <Page title="Audit log" actions={filter} beside={<span class="muted">the latest {AUDIT_LINES} entries</span>}>
    <Await loaded={useAudit(AUDIT_LINES)}>{(entries) =>
      <Card><OperationTable name="audit log" rows={entries.filter(shown).reverse()} /></Card>}</Await>
  </Page>;
}

export function OperationPage({ number }: { number: string }) {
  const loaded = useResource<Operation>(url`/v1/operations/${number}`,
    { on: /^operation-/, everyMs: 60_000, moving: (operation) => !hasEnded(operation) });
  return <Await loaded={loaded}>{(operation) => <Page title={operationTitle(operation)}
    beside={<OperationState operation={operation} />} actions={<CancelOperation operation={operation} />}>
    {hasFailed(operation) && <Note tone="bad">
      {operation.state === "undone" && <strong>{UNDONE}</strong>}<ResultText text={operation.text} />
    </Note>}
    <Card title={`Operation ${number}`}><Facts>
      {!hasEnded(operation) && <Fact name="Progress"><OperationProgress operation={operation} /></Fact>}
      {operation.text && !hasFailed(operation) && <Fact name="Result"><ResultText text={operation.text} /></Fact>}
      <Fact name="Requested">{time(operation.asked)} by {operation.who} on {operation.from}</Fact>
      <Fact name="Took">{duration(Math.max(0, operation.lasted_ms ?? operation.age_ms ?? 0))}</Fact>
      {operation.targets && <Fact name="Runs on">{operation.targets.join(", ")}</Fact>}
      {operation.locks && <Fact name="Locks">{operation.locks.join(", ")}</Fact>}
      {operation.parent &&
        <Fact name="Part of"><a href={link("operations", operation.parent)}>operation {operation.parent}</a></Fact>}
      <Fact name="Arguments">{Object.entries(operation.arguments).map(([key, value]) =>
        <div key={key}><code>{key} = {textsOf(value).join(", ")}</code></div>)}</Fact>
    </Facts></Card>
    {operation.children ? <Card title="Steps"><OperationTable name="steps" rows={operation.children} /></Card>
      : <Steps title="Steps" operation={operation} />}
    {operation.children?.filter(hasFailed).slice(0, FAILED_PARTS_MAX).map((child) =>
      <Steps key={child.operation} title={`Steps of ${operationTitle(child)}`} operation={child} />)}
  </Page>}</Await>;
}
