import { isCurrentMember, MEMBER_EVENTS, useMembers, useStorages } from "../api/cluster";
import { url } from "../api/request";
import { useResource } from "../api/resources";
import type { Member } from "../api/types";
import { useGuests } from "../machines/guests";
import { MachineList } from "../machines/MachinesPage";
import { count, duration, size } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badges, Card, Empty, Fact, Facts, Meter, Page, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { StorageCell } from "../storage/StoragePage";
import { factsOf, MaintenanceActions, MemberRoles, MemberState, RareNodeActions, tagTexts } from "./members";

function Details({ member }: { member: Member }) {
  const details = useResource<Member>(url`/v1/members/${member.name}`, { on: MEMBER_EVENTS }).data;
  const { host, load, memory, root } = factsOf(details && { ...details, state: member.state });
  const of = (percent: number | undefined, whole: string | undefined) =>
    <Meter percent={percent} label={whole && `${percent} % of ${whole}`} />;
  return <div class="columns">
    <Card title="Usage"><Facts>
      <Fact name="Load">{of(load, host && count(host.cpus, "CPU"))}</Fact>
      <Fact name="Memory">{of(memory, host && size(host.memory_mib * 2 ** 20))}</Fact>
      <Fact name="Root disk"><Meter percent={root} /></Fact>
      {useStorages().data?.declared.map(({ name, seen }) => {
        const view = seen.find(({ node }) => node === member.name);
        return view && <Fact key={name} name={`Storage ${name}`} actions={<a href={link("storage", name)}>Open</a>}>
          <StorageCell view={view} />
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

export function NodePage({ name }: { name: string }) {
  const guests = useGuests().data?.filter(({ node }) => node === name);
  return <Await loaded={useMembers()}>{(members) => {
    const named = members.filter((one) => one.name === name), member = named.find(isCurrentMember) ?? named[0];
    if (!member) return <Page title={name}><Empty>No member has this name.</Empty></Page>;
    return <Page title={name} beside={<><MemberState member={member} /><MemberRoles member={member} /></>} actions={<>
      <MaintenanceActions member={member} /><Menu label="More" text><RareNodeActions member={member} /></Menu>
    </>}>
      <Details member={member} />
      {guests && member.role === "node" && <MachineList name={`machines on ${name}`} guests={guests} />}
    </Page>;
  }}</Await>;
}
