import { isCurrentMember, MEMBER_EVENTS, useMembers, useStorages } from "../api/cluster";
import { url } from "../api/request";
import { useResource } from "../api/resources";
import type { Host, Member } from "../api/types";
import { Graph, Graphs, rate } from "../machines/Graph";
import { useGuests } from "../machines/guests";
import { MachineList } from "../machines/MachinesPage";
import { count, duration, size } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badges, Card, Empty, Fact, Facts, Meter, Note, Page, State, Tabs } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { StorageCell } from "../storage/StoragePage";
import { Devices } from "./Devices";
import { factsOf, MaintenanceActions, MemberRoles, MemberState, RareNodeActions, tagTexts } from "./members";
import { useHostUsage } from "./usage";

const TABS = { summary: "Summary", devices: "Devices" };

function Usage({ name, host }: { name: string; host: Host | undefined }) {
  return <Await loaded={useHostUsage(name)}>{({ period_ms, nodes: [own] }) => {
    if (!own?.samples) return <Note tone="warn">The usage of {name} is unknown: {own?.unknown}.</Note>;
    const history = { period_ms, samples: own.samples };
    return <Graphs oldestMs={own.samples[0]?.age_ms ?? 0}>{(spanMs) => <>
      <Graph history={history} spanMs={spanMs} title="CPU" series={[["cpu_percent", "used"]]} floor={12.5}
        format={(percent) => `${Number(percent.toFixed(1))} %`} />
      <Graph history={history} spanMs={spanMs} title="Load" series={[["load", "average"]]} floor={host?.cpus || 1}
        format={(load) => load.toFixed(2)} />
      <Graph history={history} spanMs={spanMs} title="Memory" series={[["memory_bytes", "used"]]}
        floor={(host?.memory_mib || 1) * 2 ** 20} format={size} />
      <Graph history={history} spanMs={spanMs} title="Network" floor={1 << 14} format={rate}
        series={[["network_in_bps", "in"], ["network_out_bps", "out"]]} />
    </>}</Graphs>;
  }}</Await>;
}

function Details({ member, details }: { member: Member; details: Member | undefined }) {
  const latest = useHostUsage(member.name).data?.nodes[0]?.samples?.at(-1);
  const { host, cpu, load, memory, root } = factsOf(member, details, latest);
  const of = (percent: number | undefined, whole: string | undefined) =>
    <Meter percent={percent} label={whole && `${percent?.toFixed()} % of ${whole}`} />;
  return <div class="columns">
    <Card title="Status"><Facts>
      <Fact name="Processors">{of(cpu, host && count(host.cpus, "CPU"))}</Fact>
      <Fact name="Load average">{load?.toFixed(2)}</Fact>
      <Fact name="Memory">{of(memory, host && size(host.memory_mib * 2 ** 20))}</Fact>
      <Fact name="Root disk"><Meter percent={root} /></Fact>
      {useStorages().data?.declared.map(({ name, seen }) => {
        const view = seen.find(({ node }) => node === member.name);
        return view && <Fact key={name} name={`Storage ${name}`}>
          <a class="quiet" href={link("storage", name)}><StorageCell view={view} /></a>
        </Fact>;
      })}
    </Facts></Card>
    <Card title="Host"><Facts>
      <Fact name="Address">{member.address}</Fact>
      <Fact name="System">{host && `${host.distribution}, kernel ${host.kernel}`}</Fact>
      <Fact name="essaim">{member.version}</Fact>
      <Fact name="Uptime">{member.state === "reachable" && host?.up_s != null && duration(host.up_s * 1000)}</Fact>
      <Fact name="Tags">{tagTexts(member).length > 0 && <Badges texts={tagTexts(member)} />}</Fact>
      {Object.entries(member.checks ?? {}).map(([name, state]) => <Fact key={name} name={`Check ${name}`}>
        <State tone={state === "passing" ? "good" : state === "failing" ? "bad" : "warn"}>{state}</State>
      </Fact>)}
      {details?.paths?.map((path) => <Fact key={path.local + path.remote} name="Network path">
        <State tone={path.state === "up" ? "good" : path.state === "down" ? "bad" : "idle"}>
          {path.state}: {path.local} to {path.remote}
        </State>
      </Fact>)}
    </Facts></Card>
  </div>;
}

function Summary({ member }: { member: Member }) {
  const { name } = member, guests = useGuests().data?.filter(({ node }) => node === name);
  const details = useResource<Member>(url`/v1/members/${name}`, { on: MEMBER_EVENTS }).data;
  return <>
    <Details member={member} details={details} />
    {isCurrentMember(member) && <Usage name={name} host={factsOf(member, details, undefined).host} />}
    {guests && member.role === "node" && <MachineList name={`machines on ${name}`} guests={guests} />}
  </>;
}

export function NodePage({ name, tab = "summary" }: { name: string; tab?: string }) {
  return <Await loaded={useMembers()}>{(members) => {
    const named = members.filter((one) => one.name === name), member = named.find(isCurrentMember) ?? named[0];
    if (!member) return <Page title={name}><Empty>No member has this name.</Empty></Page>;
    return <Page title={name} beside={<><MemberState member={member} /><MemberRoles member={member} /></>} actions={<>
      <MaintenanceActions member={member} /><Menu label="More" text><RareNodeActions member={member} /></Menu>
    </>}>
      {member.role === "node" && <Tabs base={["nodes", name]} tabs={TABS} current={tab} />}
      {tab === "devices" ? <Devices node={name} /> : <Summary member={member} />}
    </Page>;
  }}</Await>;
}
