// The list of machines as the pages show it.
import { useMachines, useMembers } from "../api/cluster";
import type { Loaded } from "../api/resources";
import type { Machine, Machines, Member } from "../api/types";
import { compareText, duration, NONE } from "../shared/format";
import { Icon } from "../shared/Icon";
import { State, type Tone } from "../shared/parts";

/** `stale` means that its host does not report, so the state is the last known one. */
export interface Guest extends Machine { stale: boolean }

let last: { machines?: Machines; members?: Member[]; guests?: Guest[] } = {};

function guestsOf(machines: Machines, members: Member[] | undefined): Guest[] {
  const silent = new Set(members?.filter(({ state }) => state !== "reachable").map(({ name }) => name));
  const reporting = new Set(machines.nodes.filter(({ libvirt }) => libvirt === "seen").map(({ node }) => node));
  return machines.vms.map((vm) => ({ ...vm, stale: silent.has(vm.node) || !reporting.has(vm.node) }))
    .sort((a, b) => compareText(a.name, b.name));
}

/** Sorted by name. A machine has one row for each node that has it. */
export function useGuests(): Loaded<Guest[]> {
  const loaded = useMachines(), machines = loaded.data, members = useMembers().data;
  if (machines !== last.machines || members !== last.members) {
    last = { machines, members, guests: machines && guestsOf(machines, members) };
  }
  return { ...loaded, data: last.guests };
}

export const isContainer = ({ kind }: Machine) => kind === "container";

/** In the order in which `vm set --iso` fills them. A floppy drive is removable too. */
export const cdDrives = ({ disks }: Machine) => disks.filter((one) => one.removable && !one.target.startsWith("fd"));

export function isAlive({ state }: Machine): boolean {
  return ["running", "paused", "stopping", "asleep"].includes(state);
}

/** Of the rows with that name, the one that commands act on. */
export function mainRow<T extends Machine>(rows: T[] | undefined, name: string): T | undefined {
  const named = rows?.filter((row) => row.name === name) ?? [];
  return named.find((row) => row.placed === row.node) ?? named.find(isAlive) ?? named[0];
}

/** A free name for a restored copy. */
export function copyName(machines: Machine[] | undefined, name: string): string {
  const taken = new Set(machines?.map((machine) => machine.name));
  let copy = `${name}-restored`;
  for (let number = 2; taken.has(copy); number++) copy = `${name}-restored${number}`;
  return copy;
}

export function machineTone({ state, stale }: Guest): Tone {
  if (stale) return "warn";
  if (state === "running") return "good";
  return state === "off" ? "idle" : state === "crashed" || state === "missing" ? "bad" : "warn";
}

export function stateText(guest: Guest): string {
  const state = guest.state !== "off" ? guest.state : guest.template ? "template" : guest.saved ? "saved" : "off";
  if (!guest.stale) return state;
  return guest.age_ms < 0 ? "unknown" : `unknown, was ${state}`;
}

export function MachineState({ guest }: { guest: Guest }) {
  const age = guest.age_ms < 0 ? "" : ` Its last report is ${duration(guest.age_ms)} old.`;
  return <State tone={machineTone(guest)} title={guest.stale ? `${guest.node} does not report.${age}` : undefined}>
    {stateText(guest)}
  </State>;
}

/** An HA machine that was stopped on purpose needs no protection. */
export function isAtRisk(machine: Machine): boolean {
  return machine.ha !== "no" && !machine.protected && machine.ha_status !== "stopped";
}

export function Protection({ machine }: { machine: Machine }) {
  if (machine.ha === "no") return <span class="muted">{NONE}</span>;
  if (machine.protected) {
    return <span class="good with-icon" title={`It would restart on ${machine.failover_to}.`}>
      <Icon name="shield" />protected
    </span>;
  }
  return isAtRisk(machine)
    ? <span class="warn with-icon" title={machine.ha_reason}><Icon name="warning" />not protected</span>
    : <span class="muted">stopped</span>;
}
