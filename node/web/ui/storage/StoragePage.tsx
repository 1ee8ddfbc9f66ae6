import { useState } from "preact/hooks";
import { useStorages, useVolumes } from "../api/cluster";
import type { Command, Storage, Storages, StorageView } from "../api/types";
import { Action } from "../commands/Action";
import { CommandDialog } from "../commands/CommandDialog";
import { Fields, parametersExcept, parametersNamed } from "../commands/fields";
import { argsOf, isComplete, type Values } from "../commands/values";
import { goUnlessBusy } from "../shared/Dialog";
import { compareText, NONE, size } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badge, Card, Empty, Meter, NodeLink, Page, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { type Column, Table } from "../shared/Table";
import { OtherFiles } from "./OtherFiles";
import { placeOf } from "./storages";
import { UploadButton } from "./UploadDialog";
import { KeptDisks, VolumeList } from "./Volumes";

/** The fields that each type of storage needs. An unknown type gets all. */
const TYPE_FIELDS: Record<string, string[]> = {
  "": [], "dir": ["path", "shared", "adopt"], "nfs": ["path", "source", "adopt"], "zfs": ["pool"],
  "lvm": ["vg", "shared"], "lvm-thin": ["vg", "pool"], "drbd": ["on", "network", "port"],
  "drbd-lvm": ["resource", "vg"], "rbd": ["monitors", "pool", "user", "ceph_key"],
};

function AddStorageDialog({ command }: { command: Command }) {
  const [values, setValues] = useState<Values>({}), keys = TYPE_FIELDS[values.type ?? ""];
  const parameters = keys ? parametersNamed(command, ["name", "type", ...keys, "nodes"])
    : parametersExcept(command, []);
  return <CommandDialog command={command} title="Add a storage" args={argsOf(parameters, values)}
    ready={Boolean(values.type) && isComplete(parameters, values)}>
    <Fields command={command} parameters={parameters} values={values} setValues={setValues} />
  </CommandDialog>;
}

function Space({ total, free }: { total: number; free: number }) {
  return <Meter percent={100 * (total - free) / total} label={`${size(free)} free of ${size(total)}`} />;
}

export function StorageCell({ view }: { view: StorageView | undefined }) {
  if (!view) return <span class="muted">{NONE}</span>;
  if (view.state === "fine" && !view.old && view.size > 0) return <Space total={view.size} free={view.free} />;
  const tone = view.old ? "warn" : view.state === "fine" ? "good" : view.state === "standby" ? "idle" : "bad";
  return <State tone={tone} title={view.why}>{view.old ? `unknown, was ${view.state}` : view.state}</State>;
}

function SideBySide({ storages }: { storages: Storage[] }) {
  const nodes = [...new Set(storages.flatMap(({ seen }) => seen.map(({ node }) => node)))].sort(compareText);
  const columns: Column<Storage>[] = [
    { title: "Storage", value: ({ name }) => name,
      cell: ({ name }) => <a class="name" href={link("storage", name)}>{name}</a> },
    { title: "Type", value: ({ type }) => type,
      cell: ({ type, shared }) => <span class="badges">{type}{shared && <Badge>shared</Badge>}</span> },
    ...nodes.map((node) => ({ title: node, style: "stacked",
      cell: ({ seen }: Storage) => <StorageCell view={seen.find((view) => view.node === node)} /> })),
  ];
  return <Card title="Storages on each node">
    <Table name="storages" rows={storages} columns={columns} keyOf={({ name }) => name}
      empty="There is no storage yet. Add one to hold disks and ISO images." />
  </Card>;
}

function VolumeGroups({ groups }: { groups: Storages["storages"] }) {
  return groups.length === 0 ? null : <Card title="Volume groups">
    <Table name="volume groups" rows={groups} keyOf={({ node, name }) => `${node} ${name}`} empty="" columns={[
      { title: "Group", value: ({ name }) => name },
      { title: "Node", value: ({ node }) => node },
      { title: "Space", value: ({ free }) => free, cell: (group) => group.partial
        ? <State tone="bad">devices missing</State> : <Space total={group.size} free={group.free} /> },
    ]} />
  </Card>;
}

function NewVolumeButtons({ storage }: { storage?: string }) {
  const initial = storage ? { volume: `${storage}/` } : undefined;
  return <>
    <UploadButton storage={storage} />
    <Action command="volume download" label="Download from URL" initial={initial} />
    <Action command="volume create" label="Create volume" initial={initial} />
  </>;
}

export function StoragesPage() {
  const loaded = useStorages();
  return <Page title="Storage" actions={<>
    <NewVolumeButtons />
    <Action command="storage add" label="Add storage" icon="plus"
      dialog={(command) => <AddStorageDialog command={command} />} />
  </>}>
    <Await loaded={loaded}>{({ declared }) => <SideBySide storages={declared} />}</Await>
    <VolumeList />
    {loaded.data?.declared.map(({ name, path }) => path && <OtherFiles key={name} storage={name} />)}
    <KeptDisks />
    <VolumeGroups groups={loaded.data?.storages ?? []} />
  </Page>;
}

export function StoragePage({ name }: { name: string }) {
  const hasVolumes = useVolumes().data?.recorded.some(({ storage }) => storage === name);
  return <Await loaded={useStorages()}>{({ declared }) => {
    const storage = declared.find((one) => one.name === name);
    if (!storage) return <Page title={name}><Empty>No storage has this name.</Empty></Page>;
    return <Page title={name} actions={<>
      <NewVolumeButtons storage={name} />
      <Menu label="More" text>
        <Action command="storage set" label="Edit…" title={`Edit ${name}`} verb="Save" args={{ name }}
          current={{ nodes: storage.all_nodes ? "all" : storage.nodes.join(","),
            shared: storage.shared ? "yes" : "no" }} />
        <Action command="storage remove" label="Remove…" title={`Remove ${name}`} args={{ name }}
          unless={hasVolumes && "The storage still has volumes."} then={() => goUnlessBusy("storage")} />
      </Menu>
    </>} beside={<span class="muted">{storage.shared && "shared "}{storage.type} {placeOf(storage)}</span>}>
      <Card title="Nodes">
        <Table name={`nodes of ${name}`} rows={storage.seen} keyOf={({ node }) => node} empty="None." columns={[
          { title: "Node", value: ({ node }) => node, cell: ({ node }) => <NodeLink name={node} /> },
          { title: "Space", value: ({ free }) => free, cell: (view) => <StorageCell view={view} />, style: "stacked" },
          { title: "Remarks", cell: ({ why }) => why, style: "wrap" },
        ]} />
      </Card>
      <VolumeList storage={name} group={storage.vg} />
      {storage.path && <OtherFiles storage={name} />}
    </Page>;
  }}</Await>;
}
