import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Member, Status } from "../api/types";
import { type Guest, machineTone, stateText } from "../machines/guests";
import { MemberRoles, MemberState, memberTone, useHostFacts } from "../nodes/members";
import { compareText, groupBy } from "../shared/format";
import { Meter, Note, State } from "../shared/parts";
import { link } from "../shared/route";

export const DETAILED_MAX = 12; // More members are drawn as small tiles.
const DOTS_MAX = 48;

export function cutLinks(status: Status): { from: string; to: string }[] {
  const all = [...(status.cut_from ?? []).map((to) => ({ from: status.node, to })), ...status.cut_elsewhere ?? []];
  return [...new Map(all.map((cut) => [[cut.from, cut.to].sort().join(" "), cut])).values()];
}

/** An arc below the two tiles of each cut link. */
function arcsIn(map: HTMLElement, cuts: { from: string; to: string }[]): string {
  const origin = map.getBoundingClientRect();
  const foot = (name: string) => {
    const box = map.querySelector(`[data-node="${CSS.escape(name)}"]`)?.getBoundingClientRect();
    return box && { x: box.left + box.width / 2 - origin.left, y: box.bottom - origin.top };
  };
  return cuts.map(({ from, to }) => {
    const a = foot(from), b = foot(to);
    return a && b ? `M${a.x} ${a.y}C${a.x} ${a.y + 36} ${b.x} ${b.y + 36} ${b.x} ${b.y}` : "";
  }).join("");
}

function Tile({ member, guests }: { member: Member; guests: Guest[] }) {
  const { cpu, memory } = useHostFacts()(member);
  return <a class={`tile ${memberTone(member)}`} data-node={member.name} href={link("nodes", member.name)}>
    <div class="tile-head"><strong>{member.name}</strong><MemberRoles member={member} /></div>
    <MemberState member={member} />
    <div class="tile-meters">
      <span>CPU</span><Meter percent={cpu} /><span>Memory</span><Meter percent={memory} />
    </div>
    <div class="dots">
      {guests.slice(0, DOTS_MAX).map((guest) =>
        <span key={guest.uuid} class={machineTone(guest)} title={`${guest.name}: ${stateText(guest)}`} />)}
      <small>{guests.length > DOTS_MAX ? `+${guests.length - DOTS_MAX}` : guests.length === 0 && "no machines"}</small>
    </div>
  </a>;
}

function SmallTile({ member }: { member: Member }) {
  return <a class={`tile small ${memberTone(member)}`} data-node={member.name} href={link("nodes", member.name)}>
    <State tone={memberTone(member)} title={member.state}>{member.name}</State>
    {member.master && <MemberRoles member={{ ...member, voter: false }} />}
  </a>;
}

export function ClusterMap({ status, members, guests }: { status: Status; members: Member[]; guests: Guest[] }) {
  const map = useRef<HTMLDivElement>(null), [arcs, setArcs] = useState("");
  const byNode = groupBy(guests, ({ node }) => node);
  const rooms = [...groupBy([...members].sort((a, b) => compareText(a.name, b.name)), ({ tags }) => tags.room ?? "")]
    .sort(([a], [b]) => compareText(a, b));
  const cuts = cutLinks(status);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => map.current && setArcs(arcsIn(map.current, cutLinks(status))));
    if (map.current) observer.observe(map.current);
    return () => observer.disconnect();
  }, [status, members]);
  return <div class="stack padded">
    <div ref={map} class={cuts.length ? "map with-cuts" : "map"}>
      {rooms.map(([room, inside]) => <div key={room} class={rooms.length > 1 || room ? "room named" : "room"}
        style={{ flexGrow: inside.length }}>
        {(rooms.length > 1 || room) && <h3>{room ? `Room ${room}` : "No room"}</h3>}
        {inside.map((member) => members.length > DETAILED_MAX ? <SmallTile key={member.id} member={member} />
          : <Tile key={member.id} member={member} guests={byNode.get(member.name) ?? []} />)}
      </div>)}
      <svg aria-hidden="true"><path d={arcs} /></svg>
    </div>
    {cuts.length > 0 && <Note tone="bad">
      {cuts.map(({ from, to }) => `The link between ${from} and ${to} is cut. `)}
      {status.relay && `${status.relay} relays the requests of ${status.node}.`}
    </Note>}
  </div>;
}
