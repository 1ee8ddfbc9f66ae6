import { useState } from "preact/hooks";
import { useMachines, useMachineUsage, useOpenOperations } from "../api/cluster";
import { useProgress } from "../api/progress";
import type { Machine, Operation } from "../api/types";
import { Action } from "../commands/Action";
import { commaList, count, matches, NONE, size } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badge, Badges, Card, Meter, NodeLink, Note, Page } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { type Column, Table, useFilter } from "../shared/Table";
import { MachineMenu, POWER } from "./actions";
import { type Guest, isAlive, MachineState, Protection, stateText, useGuests } from "./guests";
import { MigrateDialog } from "./MigrateDialog";

const rowKey = (machine: Machine) => `${machine.uuid} ${machine.node}`;

function operationOn(operations: Operation[] | undefined, machine: Machine): Operation | undefined {
  return operations?.find(({ locks }) => locks?.includes(`vm ${machine.name}`));
}

export function Busy({ machine }: { machine: Machine }) {
  const operation = operationOn(useOpenOperations().data, machine);
  const { total_bytes, progress = 0 } = useProgress(operation);
  if (!operation) return null;
  return <a href={link("operations", operation.operation ?? 0)}><Badge tone="busy">
    {operation.verb}{total_bytes ? ` ${Math.floor(progress * 100)} %` : "…"}
  </Badge></a>;
}

function Name({ guest }: { guest: Guest }) {
  return <span class="badges">
    <a class="name" href={link("machines", guest.name)}>{guest.name}</a>
    {!guest.managed && <Badge title="essaim does not manage it until you adopt it.">unmanaged</Badge>}
    {guest.managed && guest.placed !== guest.node && <Badge tone="warn">placed on {guest.placed}</Badge>}
  </span>;
}

function columnsFor(guests: Guest[], details: (guest: Guest) => Machine | undefined): Column<Guest>[] {
  const load = (guest: Guest) => {
    const used = details(guest)?.usage?.cpus;
    return used === undefined ? undefined : 100 * used / Math.max(guest.cpus, 1);
  };
  const kinds = new Set(guests.map(({ kind }) => kind)).size > 1;
  return [
    { title: "Name", value: (guest) => guest.name, cell: (guest) => <Name guest={guest} /> },
    ...kinds ? [{ title: "Kind", value: (guest: Guest) => guest.kind ?? "", style: "wide" }] : [],
    { title: "State", value: stateText,
      cell: (guest) => <span class="badges"><MachineState guest={guest} /><Busy machine={guest} /></span> },
    { title: "Node", value: (guest) => guest.node, cell: (guest) => <NodeLink name={guest.node} /> },
    { title: "CPU use", value: (guest) => load(guest) ?? -1, cell: (guest) => <Meter percent={load(guest)} />,
      style: "wide" },
    { title: "CPUs", value: (guest) => guest.cpus, style: "number wide" },
    { title: "Memory", value: (guest) => guest.memory, cell: (guest) => size(guest.memory), style: "number wide" },
    { title: "Address", value: (guest) => details(guest)?.addresses?.[0] ?? NONE, style: "wide" },
    { title: "HA", value: (guest) => guest.ha_status ?? "", cell: (guest) => <Protection machine={guest} />,
      style: "wide" },
    { title: "Tags", value: (guest) => guest.tags, cell: (guest) => <Badges texts={commaList(guest.tags)} />,
      style: "wide" },
    { title: "", cell: (guest) => <MachineMenu guest={guest} />, style: "end" },
  ];
}

function BulkActions({ guests }: { guests: Guest[] }) {
  const names = [...new Set(guests.map(({ name }) => name))], what = count(names.length, "machine");
  const shared = { command: "vm many", machines: guests, unless: names.length === 0 && "Select machines first." };
  const power = (action: keyof typeof POWER) => {
    const { label, icon, danger } = POWER[action];
    return <Action {...shared} label={label} icon={icon} danger={danger} verb={label} title={`${label} ${what}`}
      args={{ action, names }} fields={[]} />;
  };
  return <div class={names.length ? "actions" : "actions wide"}>
    {power("start")}{power("shutdown")}
    <Action {...shared} label="Migrate" icon="migrate"
      dialog={(command) => <MigrateDialog command={command} machines={guests} />} />
    <Menu label="More" text>{power("reboot")}{power("pause")}{power("resume")}{power("reset")}{power("stop")}</Menu>
  </div>;
}

/** Bulk actions apply only to selected machines that the filter shows. */
export function MachineList({ name, guests }: { name: string; guests: Guest[] }) {
  const [query, filter] = useFilter(name, "Name, node, state, tag or address");
  const [keys, set] = useState(new Set<string>());
  const wide = new Map(useMachineUsage().data?.vms.map((vm) => [rowKey(vm), vm]));
  const details = (guest: Guest) => isAlive(guest) && !guest.stale ? wide.get(rowKey(guest)) : undefined;
  const shown = guests.filter((guest) => matches(
    [guest.name, guest.node, stateText(guest), guest.tags, guest.kind, details(guest)?.addresses].join(" "), query));
  const selected = shown.filter((guest) => keys.has(guest.name));
  return <Card>
    <div class="toolbar">
      {filter}
      <span class="muted" role="status">
        {query ? `${shown.length} of ${guests.length}` : count(guests.length, "machine")}
        {selected.length > 0 && `, ${selected.length} selected`}
      </span>
      <BulkActions guests={selected} />
    </div>
    <Table name={name} rows={shown} columns={columnsFor(guests, details)} keyOf={rowKey} isStale={({ stale }) => stale}
      selection={{ keys, set, keyOf: (guest) => guest.name }} empty="There are no machines yet." />
  </Card>;
}

export function MachinesPage() {
  const list = useMachines().data;
  const blind = list?.nodes.filter(({ libvirt }) => libvirt !== "seen" && libvirt !== "none").map(({ node }) => node);
  return <Page title="Machines" actions={<>
    <Action command="vm adopt" label="Adopt…" title="Adopt a machine from libvirt" />
    <Action command="vm import" label="Import…" title="Import a guest from Proxmox or VMware"
      fields={["file", "node", "name", "storage", "bridge", "network", "disk", "in_place"]} />
    <Action command="vm define" label="Define from XML…" title="Define a machine from libvirt's XML" />
  </>}>
    {Boolean(blind?.length) &&
      <Note tone="warn">No current report from {blind?.join(", ")}. The list may be incomplete or old.</Note>}
    {Boolean(list?.more) && <Note tone="warn">The nodes left out {count(list?.more ?? 0, "machine")}.</Note>}
    <Await loaded={useGuests()}>{(guests) => <MachineList name="machines" guests={guests} />}</Await>
  </Page>;
}
