import type { Machine, Storage, Storages, Volume } from "../api/types";
import { size } from "../shared/format";

export function volumeTitle({ storage, name }: { storage: string; name: string }): string {
  return `${storage}/${name}`;
}

/** The volume behind a machine's disk, if the cluster has recorded one. */
export function diskVolume(volumes: Volume[] | undefined, machine: Machine, disk: Machine["disks"][number]) {
  return volumes?.find((volume) => (volume.node === "" || volume.node === machine.node) && disk.source !== "" &&
    (volume.path === disk.source || volumeTitle(volume) === disk.storage));
}

/** A path on a node as STORAGE/FILE, if it lies in a storage's folder. */
export function fileTitle(storages: Storage[] | undefined, node: string, file: string): string {
  const storage = storages?.find(({ path, all_nodes, nodes }) =>
    path && file.startsWith(`${path}/`) && (all_nodes || nodes.includes(node)));
  return storage ? storage.name + file.slice(storage.path.length) : file;
}

export function placeOf(storage: Storage): string {
  return [storage.source, storage.path, storage.vg, storage.pool].filter(Boolean).join(", ");
}

/** Values and labels for a list of storages. */
export function storageChoices(storages: Storages | undefined): [string, string][] {
  return (storages?.declared ?? []).map(({ name, type, shared, seen }) => {
    const free = Math.max(0, ...seen.map((view) => view.state === "fine" ? view.free : 0));
    return [name, `${name} (${shared ? "shared " : ""}${type}${free ? `, ${size(free)} free` : ""})`];
  });
}
