import { useState } from "preact/hooks";
import { isCurrentMember, useMembers } from "../api/cluster";
import type { Member, Session } from "../api/types";
import { type Guest, machineTone, stateText, useGuests } from "../machines/guests";
import { memberTone } from "../nodes/members";
import { compareText, groupBy } from "../shared/format";
import { Icon, type IconName } from "../shared/Icon";
import { moveFocus } from "../shared/Menu";
import { State } from "../shared/parts";
import { link } from "../shared/route";

const UNFOLDED_MAX = 40; // With more machines, nodes start folded.

export const SECTIONS: [string, string, IconName][] = [
  ["", "Overview", "overview"], ["machines", "Machines", "machine"], ["nodes", "Nodes", "node"],
  ["storage", "Storage", "storage"], ["drbd", "DRBD", "drbd"], ["networks", "Networks", "network"],
  ["backups", "Backups", "shield"], ["operations", "Operations", "operations"],
  ["jobs", "Jobs", "clock"], ["audit", "Audit log", "audit"], ["users", "Users", "user"],
  ["settings", "Settings", "settings"], ["commands", "Commands", "terminal"],
];

const here = (truth: boolean) => truth ? "page" : undefined;

function Branch({ member, guests, parts: [section, name, tab], unfolded }: {
  member: Member; guests: Guest[]; parts: string[]; unfolded: boolean;
}) {
  const [chosen, setChosen] = useState<boolean>();
  const inMachine = section === "machines" && name !== undefined;
  const open = chosen ?? (unfolded || (inMachine && guests.some((guest) => guest.name === name)));
  return <li>
    <div class="branch">
      <button class="plain" aria-expanded={open} aria-label={`Machines on ${member.name}`}
        disabled={guests.length === 0} onClick={() => setChosen(!open)}><Icon name={open ? "down" : "right"} /></button>
      <a href={link("nodes", member.name)} aria-current={here(section === "nodes" && name === member.name)}>
        <State tone={memberTone(member)} title={member.state}>{member.name}</State>
        <small>{member.master ? "master" : guests.length || ""}</small>
      </a>
    </div>
    {open && <ul>{guests.map((guest) => <li key={guest.uuid}>
      <a href={link("machines", guest.name, ...(inMachine && tab ? [tab] : []))}
        aria-current={here(inMachine && name === guest.name)}>
        <State tone={machineTone(guest)} title={stateText(guest)}>{guest.name}</State>
      </a>
    </li>)}</ul>}
  </li>;
}

export function Sidebar({ user, parts }: { user: Session; parts: string[] }) {
  const guests = useGuests().data ?? [], byNode = groupBy(guests, (guest) => guest.node);
  const members = (useMembers().data ?? []).filter(isCurrentMember).sort((a, b) => compareText(a.name, b.name));
  const [section = "", name] = parts, inTree = name && (section === "machines" || section === "nodes");
  return <nav class="sidebar" aria-label="Cluster" onKeyDown={(event) => moveFocus(event, event.currentTarget)}>
    {SECTIONS.filter(([key]) => key !== "users" || user.role === "admin").map(([key, title, icon]) =>
      <a key={key} href={link(key)} aria-current={here(section === key && !inTree)}>
        <Icon name={icon} />{title}
      </a>)}
    <hr />
    <ul class="tree">{members.map((member) => <Branch key={member.id} member={member} parts={parts}
      guests={byNode.get(member.name) ?? []} unfolded={guests.length <= UNFOLDED_MAX} />)}</ul>
  </nav>;
}
