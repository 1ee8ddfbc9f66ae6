import { useResource } from "../api/resources";
import type { Clocks, Dns, Member } from "../api/types";
import { compareText, duration, groupBy, NONE } from "../shared/format";
import { Card, NodeLink, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { Table } from "../shared/Table";

const FRESHNESS = { on: /^(finding-|member-)/, everyMs: 15_000 };

function offsetText(ms: number | undefined): string {
  if (ms === undefined) return NONE;
  return Math.abs(ms) < 1 ? "under 1 ms" : `${duration(Math.abs(ms))} ${ms < 0 ? "behind" : "ahead"}`;
}

export function ClockCard({ self }: { self: string }) {
  return <Card title="Clocks"><Await loaded={useResource<Clocks>("/v1/clocks", FRESHNESS)}>{({ nodes, measured }) => {
    const offsets = new Map(measured.map(({ to, offset_us }) => [to, offset_us / 1000]));
    return <div class="short"><Table name="clocks" rows={[...nodes].sort((a, b) => compareText(a.name, b.name))}
      keyOf={({ name }) => name} empty="No node reports its clock." columns={[
        { title: "Node", value: ({ name }) => name, cell: ({ name }) => <NodeLink name={name} /> },
        { title: "Synchronized", value: (row) => row.unknown ? 1 : row.synchronised ? 2 : 0,
          cell: ({ unknown, synchronised, service }) => <State tone={!unknown && synchronised ? "good" : "warn"}>
            {unknown ? "unknown" : !synchronised ? "no" : service ? `by ${service}` : "yes"}</State> },
        { title: `Compared with ${self}`, value: ({ name }) => Math.abs(offsets.get(name) ?? 0), style: "number",
          cell: ({ name, unknown }) => offsetText(unknown ? undefined : offsets.get(name)) },
      ]} /></div>;
  }}</Await></Card>;
}

export function DnsCard({ members }: { members: Member[] }) {
  return <Card title="DNS"><Await loaded={useResource<Dns>("/v1/dns", FRESHNESS)}>{({ servers, unknown }) => {
    const byNode = groupBy(servers, ({ node }) => node);
    const verdicts = (name: string) => unknown.includes(name) ? [] : byNode.get(name) ?? [];
    return <div class="short"><Table name="name servers" rows={members.map(({ name }) => name).sort(compareText)}
      keyOf={String} empty="" columns={[
        { title: "Node", value: String, cell: (name) => <NodeLink name={name} /> },
        { title: "Name servers", style: "wrap", value: (name) => verdicts(name).map(({ verdict }) => verdict).join(),
          cell: (name) => verdicts(name).length === 0 ? <State tone="idle">not known</State>
            : <span class="badges">{verdicts(name).map(({ server, verdict }) =>
              <State key={server} tone={verdict === "ok" ? "good" : "warn"}>{server}: {verdict}</State>)}</span> },
      ]} /></div>;
  }}</Await></Card>;
}
