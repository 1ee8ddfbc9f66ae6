// What exists, for each type of parameter in node/commands/form_fields.inc.
import {
  isCurrentMember, MACHINE_EVENTS, useDrbd, useMachines, useMembers, useOpenOperations, useStorages, useVolumes,
} from "../api/cluster";
import { url } from "../api/request";
import { type Loaded, useResource } from "../api/resources";
import type { Cluster, JoinToken, KeptDisk, Machine, Machines } from "../api/types";
import { mainRow } from "../machines/guests";
import { commaList, compareText, duration, groupBy, size, time } from "../shared/format";
import { diskVolume, storageChoices, volumeTitle } from "../storage/storages";
import type { Option } from "./fields";
import { useRepositories } from "./missing";
import { useAllFiles } from "./storageFiles";

/** What the rest of the form has chosen. */
export interface Subject { guest?: string; node?: string }
export type Choices = Loaded<Option[]>;

type HostsByLink = Record<string, string[]>;
export interface Networks {
  networks: { name: string; uplink: string; vlan: number; bridge: string; nodes: string[] }[];
  bridges: HostsByLink; uplinks: HostsByLink;
}
interface Device {
  kind: string; value: string; name?: string; model?: string; usable: boolean; reason?: string; guests: string[];
}
interface KeptState { id: string; command: string; age_ms: number; whole: boolean; snapshot?: string }
interface Backup { id: string; name: string; time_ms: number; label: string }

const ISO = /\.iso$/i, TEMPLATE = /\.(tar(\.\w+)?|t[gbx]z)$/i;
const HOSTS_NAMED_MAX = 4;
const CHANGES = { on: /^operation-/ };
const CATALOG = { on: /^operation-end backup/, everyMs: 300_000 }; // Each fetch runs restic on the node.

const plain = (value: string): Option => [value, value];
const detailed = (value: string, detail: string): Option => [value, detail ? `${value} (${detail})` : value];
const named = (rows: { name: string }[]) => rows.map(({ name }) => plain(name));
export const fixedChoices = (values: string[]): Choices => ({ data: values.map(plain) });

function from<T>({ data, error }: Loaded<T>, optionsOf: (data: T) => Option[]): Choices {
  const unique = data && new Map(optionsOf(data).map((option) => [option[0], option]));
  return { error, data: unique ? [...unique.values()].sort((a, b) => compareText(a[1], b[1])) : undefined };
}

/** Without a path, there is nothing to choose yet. */
function useList<T>(path: string | undefined, optionsOf: (data: T) => Option[], freshness = CHANGES): Choices {
  const loaded = useResource<T>(path ?? "", freshness);
  return path ? from(loaded, optionsOf) : { data: [] };
}

export const useNetworks = () => useResource<Networks>("/v1/networks", CHANGES);

export function linkOptions(links: HostsByLink): Option[] {
  return Object.entries(links).map(([name, hosts]) => detailed(name,
    `on ${hosts.length > HOSTS_NAMED_MAX ? `${hosts.length} hosts` : [...hosts].sort(compareText).join(", ")}`));
}

export function networkOptions({ networks }: Networks): Option[] {
  return networks.map(({ name, vlan, uplink }) => detailed(name, `VLAN ${vlan} on ${uplink}`));
}

function useParts({ guest = "" }: Subject, optionsOf: (machine: Machine) => Option[]): Choices {
  return useList<Pick<Machines, "vms">>(guest && url`/v1/vms/${guest}`, ({ vms }) => {
    const machine = mainRow(vms, guest);
    return machine ? optionsOf(machine) : [];
  }, { on: MACHINE_EVENTS });
}

const disksOf = ({ disks }: Machine) => disks.filter(({ removable }) => !removable)
  .map(({ target, source }) => detailed(target, source.split("/").at(-1) ?? ""));
const cardsOf = ({ hardware }: Machine) => hardware?.cards.map(({ mac, source }) => detailed(mac, source)) ?? [];

function useHostOf({ guest = "", node }: Subject): string | undefined {
  return mainRow(useMachines().data?.vms, guest)?.node ?? node;
}

function useDevices(subject: Subject, kind: string): Choices {
  const host = useHostOf(subject);
  return useList<{ devices: Device[] }>(host && url`/v1/members/${host}/devices`, ({ devices }) =>
    devices.filter((device) => device.kind === kind).map(({ value, name, model, usable, reason, guests }) => {
      const notes = [name || model, guests.length > 0 && `attached to ${guests.join(", ")}`, !usable && reason];
      return [value, detailed(value, notes.filter(Boolean).join("; "))[1], !usable];
    }));
}

function useUnusedVolumes(subject: Subject): Choices {
  const machines = useMachines().data?.vms ?? [], host = useHostOf(subject);
  return from(useVolumes(), ({ recorded }) => {
    const used = new Set(machines.flatMap((vm) => vm.disks.map((disk) => diskVolume(recorded, vm, disk))));
    const unused = recorded.filter((one) =>
      !used.has(one) && isDisk(one.name) && (!host || !one.node || one.node === host));
    // Several nodes can have a local volume of the same name.
    return [...groupBy(unused, volumeTitle)].map(([title, volumes]) => detailed(title,
      volumes.map((one) => size(one.size) + (one.node && ` on ${one.node}`)).sort(compareText).join(", ")));
  });
}

const isDisk = (name: string) => !ISO.test(name) && !TEMPLATE.test(name);

function useFiles(subject: Subject, fits: (name: string) => boolean): Choices {
  const host = useHostOf(subject), volumes = useVolumes(), files = useAllFiles();
  const recorded = volumes.data?.recorded ?? [];
  const known = new Set(recorded.map(({ node, storage, path }) => `${node} ${storage}/${path.split("/").at(-1)}`));
  const found = [...recorded, ...files.data?.filter((file) => !known.has(`${file.node} ${volumeTitle(file)}`)) ?? []]
    .filter((one) => fits(one.name) && (!host || !one.node || one.node === host));
  const data = found.length === 0 && files.waiting ? undefined : found;
  return from({ data, error: volumes.error ?? files.error }, (all) => all.map(volumeTitle).map(plain));
}

/* eslint-disable react-hooks/rules-of-hooks -- Each entry is a hook, and an input never changes its type. */
const SOURCES: Record<string, (subject: Subject) => Choices> = {
  node: () => from(useMembers(), (members) => named(members.filter(isCurrentMember))),
  allowed_nodes: () => from(useMembers(), (members) =>
    named(members.filter((member) => isCurrentMember(member) && member.role === "node"))),
  node_tag: ({ node }) => from(useMembers(), (members) =>
    Object.keys(members.find(({ name }) => name === node)?.tags ?? {}).map(plain)),
  guest: () => from(useMachines(), ({ vms }) => named(vms)),
  unmanaged_guest: () => from(useMachines(), ({ vms }) => named(vms.filter(({ managed }) => !managed))),
  tag: () => from(useMachines(), ({ vms }) => vms.flatMap(({ tags }) => commaList(tags)).map(plain)),
  guest_disk: (subject) => useParts(subject, disksOf),
  guest_card: (subject) => useParts(subject, cardsOf),
  guest_device: (subject) => useParts(subject, (machine) =>
    [...disksOf(machine), ...cardsOf(machine), ...machine.hardware?.host_devices?.map(({ id }) => plain(id)) ?? []]),
  boot_device: (subject) => ({
    data: [["disk", "Disk"], ["cdrom", "CD drive"], ["network", "Network"], ...useParts(subject, disksOf).data ?? []],
  }),
  kept_state: ({ guest }) => useList<{ states: KeptState[] }>(guest && url`/v1/vms/${guest}/states`, ({ states }) =>
    states.map(({ id, command, snapshot, age_ms, whole }) =>
      detailed(id, `${snapshot ?? `before ${command}`}, ${duration(age_ms)} ago${whole ? "" : ", incomplete"}`))),
  snapshot: ({ guest }) => useList<{ states: KeptState[] }>(guest && url`/v1/vms/${guest}/states`, ({ states }) =>
    states.flatMap(({ snapshot, age_ms, whole }) =>
      snapshot && whole ? [detailed(snapshot, `${duration(age_ms)} ago`)] : [])),
  pci: (subject) => useDevices(subject, "pci"),
  usb: (subject) => useDevices(subject, "usb"),
  device: (subject) => useDevices(subject, "device"),
  storage: () => from(useStorages(), storageChoices),
  volume_group: () => from(useStorages(), ({ storages }) => named(storages)),
  volume: () => from(useVolumes(), ({ recorded }) => recorded.map(volumeTitle).map(plain)),
  logical_volume: () => from(useVolumes(), ({ volumes }) => named(volumes)),
  unused_volume: useUnusedVolumes,
  iso: (subject) => useFiles(subject, (name) => ISO.test(name)),
  template: (subject) => useFiles(subject, (name) => TEMPLATE.test(name)),
  image: (subject) => useFiles(subject, isDisk),
  kept_disks: () => useList<{ kept: KeptDisk[] }>("/v1/kept-disks", ({ kept }) => kept.map((one) => plain(one.owner))),
  drbd: () => from(useDrbd(), ({ resources }) => named(resources)),
  network: () => from(useNetworks(), networkOptions),
  bridge: () => from(useNetworks(), ({ bridges }) => linkOptions(bridges)),
  uplink: () => from(useNetworks(), ({ uplinks }) => linkOptions(uplinks)),
  repository: () => from(useRepositories(), ({ repositories }) => named(repositories)),
  backup: ({ guest }) => useList<{ backups: Backup[] }>("/v1/backups", ({ backups }) =>
    backups.filter(({ name }) => !guest || name === guest).map(({ id, name, time_ms, label }) =>
      [id, [name, time(new Date(time_ms).toISOString()), label].filter(Boolean).join(", ")]), CATALOG),
  operation: () => from(useOpenOperations(), (open) =>
    open.map(({ operation, noun, verb, subject }) => detailed(String(operation), `${noun} ${verb} ${subject}`))),
  job: () => useList("/v1/jobs", named),
  lock: () => useList("/v1/locks", named),
  user: () => useList("/v1/users", named),
  api_token: () => useList("/v1/api-tokens", named),
  join_token: () => useList<JoinToken[]>("/v1/tokens", (tokens) =>
    tokens.filter(({ revoked }) => !revoked).map(({ id, role }) => detailed(id, role))),
  setting: () => useList<Cluster>("/v1/cluster", ({ settings }) => Object.keys(settings).map(plain)),
};

export const hasChoices = (type: string) => type in SOURCES;

/** A component must always pass the same type. */
export function useChoices(type: string, subject: Subject = {}): Choices {
  return SOURCES[type]?.(subject) ?? { data: [] };
}
