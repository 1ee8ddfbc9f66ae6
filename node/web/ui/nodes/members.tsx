// What the pages show of a member, and its actions.
import { useMemberUsage } from "../api/cluster";
import type { Host, Member } from "../api/types";
import { Action } from "../commands/Action";
import { OtherActions } from "../commands/CommandsPage";
import { duration } from "../shared/format";
import { Badge, State, type Tone } from "../shared/parts";
import { type HostSample, useHostUsage } from "./usage";

const PLACED = ["node evacuate", "node restore", "node set", "node devices"];

export function memberTone({ state, mark }: Member): Tone {
  if (state === "reachable") return mark ? "warn" : "good";
  return state === "unreachable" ? "bad" : state === "left" || state === "removed" ? "idle" : "warn";
}

export function MemberState({ member }: { member: Member }) {
  const { state, mark, since_ms } = member;
  return <State tone={memberTone(member)}>
    {state}{state === "unreachable" && ` for ${duration(since_ms)}`}{mark && `, ${mark}`}
  </State>;
}

export function MemberRoles({ member }: { member: Member }) {
  return <span class="badges">
    {member.master && <Badge tone="busy">master</Badge>}
    {member.role === "witness" ? <Badge>witness</Badge> : member.voter && <Badge>voter</Badge>}
  </span>;
}

export function tagTexts({ tags }: Member): string[] {
  return Object.entries(tags).map(([key, value]) => value ? `${key}=${value}` : key);
}

export interface HostFacts { host?: Host; cpu?: number; load?: number; memory?: number; root?: number }

/** The usage of a member that is not reachable is unknown, however recent the last report. */
export function factsOf({ state }: Member, wide: Member | undefined, sample: HostSample | undefined): HostFacts {
  const host = typeof wide?.host === "object" ? wide.host : undefined;
  const rounded = wide?.usage?.unknown ? undefined : wide?.usage;
  return state !== "reachable" ? { host } : {
    host, cpu: sample?.cpu_percent ?? undefined, load: sample?.load ?? undefined,
    memory: sample?.memory_percent ?? rounded?.memory_percent, root: rounded?.root_percent,
  };
}

export function useHostFacts(): (member: Member) => HostFacts {
  const wide = new Map(useMemberUsage().data?.map((member) => [member.id, member]));
  const latest = new Map(useHostUsage().data?.nodes.map(({ node, samples }) => [node, samples?.at(-1)]));
  return (member) => factsOf(member, wide.get(member.id), latest.get(member.name));
}

export function MaintenanceActions({ member }: { member: Member }) {
  const { name } = member, args = { name }, witness = member.role === "witness" && "A witness runs no machines.";
  return <>
    <Action command="node evacuate" label="Evacuate" title={`Evacuate ${name}`} args={args} unless={witness} />
    <Action command="node restore" label="Restore" title={`Restore ${name}`} args={args}
      unless={witness || (member.mark !== "evacuated" && "The node is not evacuated.")} />
    <Action command="master transfer" label="Make master" title={`Make ${name} the master`} args={{ to: name }}
      unless={member.master ? "It is the master."
        : (!member.voter || Boolean(witness)) && "It cannot become master."} />
  </>;
}

export function RareNodeActions({ member: { name, state } }: { member: Member }) {
  return <>
    <Action command="node set" label="Edit tags…" title={`Tags of ${name}`} verb="Save" args={{ name }} />
    <OtherActions path="/v1/members/{name}" subject={name} except={PLACED}
      unless={(verb) => verb === "declare-dead" && state === "reachable" && "The node is reachable."} />
  </>;
}
