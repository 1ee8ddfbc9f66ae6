import { isCurrentMember, useMembers } from "../api/cluster";
import { useResource } from "../api/resources";
import type { Args, JoinToken, Member } from "../api/types";
import { Action } from "../commands/Action";
import { essaim } from "../commands/commandLine";
import { isAlive, useGuests } from "../machines/guests";
import { Copyable } from "../shared/Copyable";
import { compareText, groupBy, matches, NONE, time } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badges, Card, Meter, Note, Page } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { type Column, Table, useFilter } from "../shared/Table";
import { MaintenanceActions, MemberRoles, MemberState, RareNodeActions, tagTexts, useHostFacts } from "./members";
import { OkToStop } from "./OkToStop";

const ADDRESSES_MAX = 3;
const CHECKED_MAX = 5; // A check can take seconds, and a browser has only six connections.

function JoinCommand({ answer, args }: { answer: { token: string; expires: string }; args: Args }) {
  const addresses = (useMembers().data ?? []).filter(({ state }) => state === "reachable")
    .map(({ address }) => address);
  return <>
    <p>Install essaim on the new host, and run this there as root:</p>
    <Copyable text={essaim(["join", ...addresses.slice(0, ADDRESSES_MAX), "--token", answer.token,
      ...args.role === "witness" ? ["--witness"] : []])} />
    <Note tone="warn">The token is shown only now. Anybody who has it can join until {time(answer.expires)}.</Note>
  </>;
}

function OpenTokens() {
  const tokens = useResource<JoinToken[]>("/v1/tokens", { on: /^member-join/ }).data
    ?.filter((token) => !token.revoked && token.uses_left > 0);
  return !tokens?.length ? null : <Card title="Join tokens">
    <Table name="join tokens" rows={tokens} keyOf={({ id }) => id} empty="" columns={[
      { title: "ID", cell: ({ id }) => <code>{id}</code> },
      { title: "For", value: ({ role }) => role, style: "wide" },
      { title: "Expires", value: ({ expires }) => expires, cell: ({ expires }) => time(expires) },
      { title: "Uses left", value: ({ uses_left }) => uses_left, style: "number wide" },
      { title: "", style: "end", cell: ({ id }) =>
        <Action command="token revoke" label="Revoke" look="plain" title={`Revoke token ${id}`}
          args={{ id }} danger /> },
    ]} />
  </Card>;
}

function useColumns(): Column<Member>[] {
  const facts = useHostFacts(), guests = groupBy(useGuests().data ?? [], ({ node }) => node);
  const onDemand = (useMembers().data ?? []).filter(isCurrentMember).length > CHECKED_MAX;
  const machines = ({ name, state }: Member) => {
    const own = guests.get(name);
    return !own ? NONE : `${state === "reachable" ? own.filter(isAlive).length : "?"} of ${own.length}`;
  };
  const meter = (title: string, key: "cpu" | "memory" | "root"): Column<Member> => ({
    title, value: (member) => facts(member)[key] ?? -1, cell: (member) => <Meter percent={facts(member)[key]} />,
    style: "wide compact",
  });
  return [
    { title: "Name", value: ({ name }) => name, cell: (member) => <span class="badges">
      <a class="name" href={link("nodes", member.name)}>{member.name}</a><MemberRoles member={member} /></span> },
    { title: "State", value: ({ state }) => state, cell: (member) => <MemberState member={member} /> },
    { title: "Running", value: machines, style: "wide" },
    { title: "OK to stop", style: "wide",
      cell: (member) => isCurrentMember(member) ? <OkToStop name={member.name} onDemand={onDemand} /> : NONE },
    meter("CPU", "cpu"),
    { title: "Load", value: (member) => facts(member).load ?? -1, style: "number wide",
      cell: (member) => facts(member).load?.toFixed(2) ?? NONE },
    meter("Memory", "memory"), meter("Root disk", "root"),
    { title: "Address", value: ({ address }) => address, style: "wide" },
    { title: "Version", value: ({ version }) => version ?? NONE, style: "wide" },
    { title: "Tags", cell: (member) => <Badges texts={tagTexts(member)} />, style: "wide compact" },
    { title: "", style: "end", cell: (member) => <Menu label={`Actions for ${member.name}`}>
      <MaintenanceActions member={member} /><hr /><RareNodeActions member={member} /></Menu> },
  ];
}

export function NodesPage() {
  const [query, filter] = useFilter("nodes"), columns = useColumns();
  const shown = (member: Member) =>
    matches([member.name, member.state, member.address, tagTexts(member)].join(" "), query);
  return <Page title="Nodes" actions={<>
    {filter}
    <Action command="token create" label="Add node" icon="plus" title="Add a node" verb="Create a token"
      showAnswer={(answer, args) => <JoinCommand answer={answer as { token: string; expires: string }}
        args={args} />} />
  </>}>
    <Await loaded={useMembers()}>{(members) => <Card>
      <Table name="nodes" rows={members.filter(shown).sort((a, b) => compareText(a.name, b.name))} columns={columns}
        keyOf={({ id }) => id} empty="This node is not in a cluster." />
    </Card>}</Await>
    <OpenTokens />
  </Page>;
}
