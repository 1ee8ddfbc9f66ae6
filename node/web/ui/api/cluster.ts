// The lists that several pages share, each with the events that change it.
import { useResource } from "./resources";
import type { Command, DrbdResource, Machines, Member, Operation, Status, Storages, Volumes } from "./types";

export const MEMBER_EVENTS = /^(member-|master-|check-|operation-end node)/;
export const MACHINE_EVENTS = /^(vm-|member-|master-|operation-end)/;
const STORAGE_EVENTS = /^(volume-|member-|operation-end)/;
const OPERATION_EVENTS = /^(operation-|master-)/;
const ASKS_HOSTS = { everyMs: 15_000 }; // A wide list queries every host, so events do not fetch it.

export const useStatus = () => useResource<Status>("/v1/status", { on: /^(member-|master-|finding-)/, everyMs: 5000 });
export const useMembers = () => useResource<Member[]>("/v1/members", { on: MEMBER_EVENTS });
export const useMemberUsage = () => useResource<Member[]>("/v1/members?wide", ASKS_HOSTS);
export const useMachines = () => useResource<Machines>("/v1/vms", { on: MACHINE_EVENTS });
export const useMachineUsage = () => useResource<Machines>("/v1/vms?wide", ASKS_HOSTS);
export const useStorages = () => useResource<Storages>("/v1/storages", { on: STORAGE_EVENTS });
export const useVolumes = () => useResource<Volumes>("/v1/volumes", { on: STORAGE_EVENTS });
export const useCommands = () => useResource<Command[]>("/v1/commands?brief", { everyMs: 600_000 });
export const useDrbd = () => useResource<{ resources: DrbdResource[] }>("/v1/drbd",
  { on: STORAGE_EVENTS, everyMs: 5000, moving: ({ resources }) => resources.some((one) => one.done_percent !== null) });
export const useOpenOperations = () =>
  useResource<Operation[]>("/v1/operations", { on: OPERATION_EVENTS, everyMs: 30_000, moving: (open) => !!open[0] });
export const useAudit = (lines: number) =>
  useResource<Operation[]>(`/v1/audit?lines=${lines}`, { on: /^operation-end/, everyMs: 30_000 });

export function isCurrentMember(member: Member): boolean {
  return member.state !== "left" && member.state !== "removed";
}

/** The members that can have machines. */
export function useHosts(): Member[] {
  return (useMembers().data ?? []).filter((member) => member.role === "node" && isCurrentMember(member));
}
