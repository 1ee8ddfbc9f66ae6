import { isCurrentMember, useMembers, useStatus, useStorages } from "../api/cluster";
import { type Loaded, useResource } from "../api/resources";
import type { Finding, Findings, Member, Status, Storage } from "../api/types";
import { type Guest, isAlive, isAtRisk, useGuests } from "../machines/guests";
import { Copyable } from "../shared/Copyable";
import { capital, count, groupBy, NONE, size, time } from "../shared/format";
import { Icon } from "../shared/Icon";
import { Badge, Card, Empty, Page, type Tone } from "../shared/parts";
import { Await, Reasons } from "../shared/Problem";
import { link } from "../shared/route";
import { ClockCard, DnsCard } from "./ClocksAndDns";
import { ClusterMap, cutLinks, DETAILED_MAX } from "./ClusterMap";

const SEVERITIES = { error: "bad", warning: "warn", info: "idle" } as const;
const RANKS = Object.keys(SEVERITIES);
const NAMED_MAX = 8;

interface Facts { status: Status; members: Member[]; guests: Guest[]; findings: Findings }

/** The findings that differ only in their node and their figures, the worst first. */
function alike(findings: Finding[]): Finding[][] {
  const sorted = [...findings].sort((a, b) => RANKS.indexOf(a.severity) - RANKS.indexOf(b.severity));
  return [...groupBy(sorted, ({ code, severity, about, detail = "", what }) =>
    [code, severity, about ? detail : what].join()).values()];
}

function troublesOf({ status, members, guests, findings }: Facts): [Tone, string][] {
  const of = (severity: string) => alike(findings.findings).filter(([first]) => first?.severity === severity).length;
  const counts: [Tone, number, string, string][] = [
    ["bad", members.filter(({ state }) => state !== "reachable").length, "node", " not reachable"],
    ["bad", of("error"), "error", ""],
    ["warn", guests.filter(isAtRisk).length, "HA machine", " not protected"],
    ["warn", guests.filter(({ stale }) => stale).length, "machine", " in an unknown state"],
    ["warn", guests.filter(({ state }) => state === "crashed" || state === "missing").length, "machine",
      " crashed or missing"],
    ["warn", cutLinks(status).length, "cut link", ""],
    ["warn", of("warning"), "warning", ""],
  ];
  const troubles = counts.filter(([, number]) => number > 0)
    .map(([tone, number, noun, rest]): [Tone, string] => [tone, count(number, noun) + rest]);
  return status.master ? troubles : [["bad", "no master"], ...troubles];
}

function protectionText(guests: Guest[]): string {
  if (guests.some((guest) => isAtRisk(guest) || guest.stale)) return "";
  return guests.some((guest) => guest.protected) ? "Every running HA machine is protected."
    : "No running machine uses high availability.";
}

/** All is well only if every answer is current. */
function Verdict({ facts, current }: { facts: Facts | undefined; current: boolean }) {
  const troubles = facts ? troublesOf(facts) : [], tone = !facts || !current ? "idle" : troubles[0]?.[0] ?? "good";
  return <div class={`verdict ${tone}`} role="status">
    <Icon name={tone === "good" ? "check" : tone === "idle" ? "info" : "warning"} />
    <div>
      <h2>{!current ? "The cluster's state is not known" : !facts ? "Checking…" : tone === "good" ? "All is well"
        : "The cluster needs attention"}</h2>
      <p>{!facts || !current ? "Waiting for current answers." : <>
        {troubles.length > 0 && `${capital(troubles.map(([, text]) => text).join(", "))}. `}
        {protectionText(facts.guests)}
      </>}</p>
    </div>
  </div>;
}

/** A shared storage counts once. */
function freeSpace(storages: Storage[]): number {
  return storages.reduce((sum, { shared, capabilities, seen }) => {
    const free = seen.filter(({ state, old }) => state === "fine" && !old).map((view) => view.free);
    if (capabilities?.includes("replicated-volumes")) return sum; // Its space is that of the storage below it.
    return sum + (shared ? Math.max(0, ...free) : free.reduce((a, b) => a + b, 0));
  }, 0);
}

function Figures({ status, members, guests }: Omit<Facts, "findings">) {
  const storages = useStorages().data?.declared, { voters } = status;
  const ha = guests.filter((guest) => guest.protected || isAtRisk(guest));
  const unknown = guests.filter(({ stale }) => stale).length;
  const usable = storages?.filter(({ seen }) => seen.some(({ state, old }) => state === "fine" && !old)) ?? [];
  const figure = (page: string, title: string, value: string | number, rest: string) =>
    <a class="card figure" href={link(page)}><span>{title}</span><strong>{value}</strong><small>{rest}</small></a>;
  return <div class="figures">
    {figure("nodes", "Master", status.master?.name ?? "none",
      `${voters.reachable} of ${count(voters.total, "voter")}, ${voters.needed} needed`)}
    {figure("nodes", "Nodes reachable", members.filter(({ state }) => state === "reachable").length,
      `of ${members.length}`)}
    {figure("machines", "Machines running", guests.filter((guest) => isAlive(guest) && !guest.stale).length,
      `of ${guests.length}${unknown ? `, ${unknown} unknown` : ""}`)}
    {figure("machines", "HA protected", ha.filter((guest) => guest.protected).length, `of ${ha.length}`)}
    {figure("storage", "Storage free", usable.length ? size(freeSpace(usable)) : NONE,
      storages ? `${usable.length} of ${count(storages.length, "storage")} usable` : "")}
  </div>;
}

function OtherNodes({ findings }: { findings: Finding[] }) {
  const nodes = [...new Set(findings.map(({ about }) => about))];
  const names = nodes.length > NAMED_MAX ? count(nodes.length, "more node") : nodes.join(", ");
  return <details>
    <summary>The same for {names}</summary>
    <Reasons reasons={findings.map(({ what, command }) => ({ why: what, command }))} />
  </details>;
}

function FindingItem({ group: [finding, ...others] }: { group: Finding[] }) {
  if (!finding) return null;
  return <div class="finding">
    <div class="badges">
      <Badge tone={SEVERITIES[finding.severity]}>{finding.severity}</Badge><strong>{finding.what}</strong>
      <small class="muted">{finding.code}, since {time(finding.since)}</small>
    </div>
    {finding.detail && !finding.what.includes(finding.detail) && <p class="lines">{finding.detail}</p>}
    <p class="muted">{finding.why}</p>
    {finding.command && <Copyable text={finding.command} />}
    {others.length > 0 && <OtherNodes findings={others} />}
  </div>;
}

function FindingList({ loaded, guests }: { loaded: Loaded<Findings>; guests: Guest[] }) {
  const atRisk = guests.filter(isAtRisk);
  return <Card title="Findings"><Await loaded={loaded}>{({ findings, silent }) => <div class="findings">
    {alike(findings).map((group, i) => <FindingItem key={i} group={group} />)}
    {atRisk.map(({ name, node, ha_reason }) => <div key={`${name} ${node}`} class="finding">
      <div class="badges">
        <Badge tone="warn">HA</Badge><strong><a href={link("machines", name)}>{name}</a> is not protected</strong>
      </div>
      <p class="muted">{ha_reason}</p>
    </div>)}
    {silent.length > 0 && <p class="finding muted">No answer from {silent.join(", ")}.</p>}
    {findings.length + atRisk.length + silent.length === 0 && <Empty>The doctor has found nothing.</Empty>}
  </div>}</Await></Card>;
}

export function OverviewPage() {
  const loaded = { status: useStatus(), members: useMembers(), guests: useGuests(),
    findings: useResource<Findings>("/v1/findings", { on: /^(finding-|member-|master-)/, everyMs: 10_000 }) };
  const status = loaded.status.data, members = loaded.members.data?.filter(isCurrentMember);
  const guests = loaded.guests.data, findings = loaded.findings.data;
  const basics = status && members && guests && { status, members, guests };
  const findingList = <FindingList loaded={loaded.findings} guests={guests ?? []} />;
  const large = (members?.length ?? 0) > DETAILED_MAX; // A large map would push the findings out of sight.
  return <Page title="Overview"
    beside={status && <span class="muted">cluster {status.cluster?.slice(0, 8)}, essaim {status.version}</span>}>
    <Verdict facts={basics && findings && { ...basics, findings }}
      current={Object.values(loaded).every(({ error }) => !error)} />
    {basics && <div class={loaded.status.error ? "stack stale" : "stack"}>
      <Figures {...basics} />
      {large && findingList}
      <Card title="Members"><ClusterMap {...basics} /></Card>
      {!large && findingList}
      <div class="columns"><ClockCard self={basics.status.node} /><DnsCard members={basics.members} /></div>
    </div>}
  </Page>;
}
