import { useMachines, useVolumes } from "../api/cluster";
import { useResource } from "../api/resources";
import type { KeptDisk, Machine, Volume, Volumes } from "../api/types";
import { Action } from "../commands/Action";
import { compareText, count, duration, groupBy, matches, size, sizeWord } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Card, MachineLinks, NodeLink, Note, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { Table, useFilter } from "../shared/Table";
import { diskVolume, volumeTitle } from "./storages";

const PRESENCE: Record<string, string> = { "yes": "present", "not seen": "not found", "unseen": "unknown" };

function usersOf(volumes: Volume[], machines: Machine[]): Map<Volume, Set<string>> {
  const users = new Map<Volume, Set<string>>(), byTitle = groupBy(volumes, volumeTitle);
  for (const machine of machines) {
    for (const disk of machine.disks) {
      const volume = diskVolume(byTitle.get(disk.storage), machine, disk);
      if (volume) users.set(volume, (users.get(volume) ?? new Set<string>()).add(machine.name));
    }
  }
  return users;
}

function VolumeMenu({ volume, user }: { volume: Volume; user?: string }) {
  const title = volumeTitle(volume), args = { volume: title, node: volume.node || undefined };
  const item = (verb: string, label: string, current?: Record<string, string>) =>
    <Action command={`volume ${verb}`} label={`${label}…`} title={`${label} ${title}`} args={args} current={current}
      unless={verb === "remove" && user && `${user} uses the volume.`} />;
  return <Menu label={`Actions for ${title}`}>
    {item("extend", "Extend", { size: sizeWord(volume.size) })}{item("shrink", "Shrink")}{item("snapshot", "Snapshot")}
    {item("copy", "Copy")}{item("migrate", "Migrate")}{item("rename", "Rename")}<hr />{item("remove", "Remove")}
  </Menu>;
}

function Unrecorded({ all, storage }: { all: Volumes; storage?: string }) {
  const paths = new Set(all.recorded.map(({ node, path }) => `${node} ${path}`));
  const rows = all.volumes.filter((row) => (!storage || row.storage === storage) &&
    ![row.node, ""].some((node) => paths.has(`${node} /dev/${volumeTitle(row)}`)));
  return rows.length === 0 ? null : <Card title="Other logical volumes">
    <Table name="logical volumes" rows={rows} keyOf={(row) => `${row.node} ${volumeTitle(row)}`} empty="" columns={[
      { title: "Volume", value: volumeTitle },
      { title: "Node", value: (row) => row.node },
      { title: "Kind", value: (row) => row.kind, style: "wide" },
      { title: "In use", value: ({ open }) => open === null ? "unknown" : open ? "yes" : "no", style: "wide" },
      { title: "Size", value: (row) => row.size, cell: (row) => size(row.size), style: "number" },
    ]} />
  </Card>;
}

export function VolumeList({ storage, group }: { storage?: string; group?: string }) {
  const name = storage ? `volumes of ${storage}` : "volumes", [query, filter] = useFilter(name);
  const machines = useMachines().data?.vms ?? [];
  return <Await loaded={useVolumes()}>{(all) => {
    const users = usersOf(all.recorded, machines), usedBy = (volume: Volume) => [...users.get(volume) ?? []];
    const rows = all.recorded.filter((volume) => (!storage || volume.storage === storage) &&
      matches(`${volumeTitle(volume)} ${volume.node} ${usedBy(volume).join(" ")}`, query))
      .sort((a, b) => compareText(volumeTitle(a), volumeTitle(b)));
    return <>
      <Card title="Volumes" actions={filter}>
        <Table name={name} rows={rows} keyOf={(row) => `${row.node} ${volumeTitle(row)}`}
          empty="There are no volumes yet." isStale={({ there }) => there === "unseen"} columns={[
            { title: "Volume", value: volumeTitle, cell: (row) => <span class="name">{volumeTitle(row)}</span> },
            { title: "Node", value: (row) => row.node,
              cell: (row) => row.node ? <NodeLink name={row.node} /> : "shared" },
            { title: "Size", value: (row) => row.size, cell: (row) => size(row.size), style: "number" },
            { title: "Used by", value: (row) => usedBy(row).join(), style: "wide",
              cell: (row) => <MachineLinks names={usedBy(row)} /> },
            { title: "State", value: (row) => row.there, style: "wide",
              cell: ({ there }) => <State tone={there === "yes" ? "good" : "warn"}>{PRESENCE[there] ?? there}</State> },
            { title: "", cell: (row) => <VolumeMenu volume={row} user={usedBy(row)[0]} />, style: "end" },
          ]} />
      </Card>
      {all.more > 0 && <Note tone="warn">The nodes left out {count(all.more, "volume")}.</Note>}
      {(!storage || group) && <Unrecorded all={all} storage={group} />}
    </>;
  }}</Await>;
}

export const useKeptDisks = () =>
  useResource<{ kept: KeptDisk[] }>("/v1/kept-disks", { on: /^operation-end/ }).data?.kept;

export function KeptDisks() {
  const kept = useKeptDisks()?.filter(({ snapshot }) => !snapshot);
  return !kept?.length ? null : <Card title="Disks kept after a migration or deletion">
    <Table name="kept disks" rows={kept} keyOf={(row) => `${row.node} ${row.path}`} empty="" columns={[
      { title: "Owner", value: (row) => row.owner },
      { title: "Node", value: (row) => row.node },
      { title: "Path", value: (row) => row.path, style: "wide wrap" },
      { title: "Size", value: (row) => row.size, cell: (row) => size(row.size), style: "number" },
      { title: "Deleted in", cell: (row) => row.expires ? duration(Math.max(0, row.expires_in_ms)) : "never",
        style: "wide" },
      { title: "", style: "end", cell: ({ owner }) => <Action command="volume confirm" label="Delete now" look="plain"
        title={`Delete the kept disks of ${owner}`} verb="Delete" args={{ volume: owner }} fields={[]} /> },
    ]} />
  </Card>;
}
