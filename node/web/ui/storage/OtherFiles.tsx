import { useState } from "preact/hooks";
import { useMachines, useVolumes } from "../api/cluster";
import type { Command, Machine } from "../api/types";
import { Action } from "../commands/Action";
import { CommandDialog } from "../commands/CommandDialog";
import { Choice, Field } from "../commands/fields";
import { useWhyNot } from "../commands/run";
import { NO_CD, withGaps } from "../commands/values";
import { cdDrives } from "../machines/guests";
import { groupBy, matches, size, time } from "../shared/format";
import { Badge, Card, MachineLinks, NodeLink, Note } from "../shared/parts";
import { Await } from "../shared/Problem";
import { Table, useFilter } from "../shared/Table";
import { type StorageFiles, type StoredFile, useStorageFiles } from "./files";
import { useKeptDisks } from "./Volumes";

/** As for a volume, `node` is empty on a shared storage. */
interface Row extends StoredFile { node: string; path: string }

const reaches = (machine: Machine, { node }: Row) => node === "" || node === machine.node;

function InsertDialog({ command, file }: { command: Command; file: Row }) {
  const [name, setName] = useState("");
  const machines = (useMachines().data?.vms ?? []).filter((one) =>
    one.managed && one.placed === one.node && one.kind !== "container" && reaches(one, file));
  const [replaced, ...others] = machines.filter((one) => one.name === name).flatMap(cdDrives).map((one) => one.source);
  return <CommandDialog command={command} title={`Insert ${file.name}`} verb="Insert" ready={name !== ""}
    args={{ name: name || undefined, iso: withGaps([file.path, ...others], NO_CD) }}>
    <Field label="Machine" help={replaced && `It replaces ${replaced}.`}>
      <Choice name="name" value={name} set={setName}
        options={[["", "Choose…"], ...machines.map((one): [string, string] => [one.name, one.name])]} />
    </Field>
  </CommandDialog>;
}

function FileName({ file: { name, node, path } }: { file: Row }) {
  const kept = useKeptDisks()?.find((disk) => disk.path === path && (node === "" || disk.node === node));
  return <span class="badges"><span class="name">{name}</span>{kept && <Badge>kept for {kept.owner}</Badge>}</span>;
}

function Files({ name, query, listing: { path, shared, nodes } }: {
  name: string; query: string; listing: StorageFiles;
}) {
  const volumes = new Set(useVolumes().data?.recorded.map((volume) => `${volume.node} ${volume.path}`));
  const disks = groupBy((useMachines().data?.vms ?? []).flatMap((machine) =>
    machine.disks.map(({ source }) => ({ machine, source }))), ({ source }) => source);
  const users = (row: Row) => [...new Set(disks.get(row.path)?.filter(({ machine }) => reaches(machine, row))
    .map(({ machine }) => machine.name))];
  const rows = nodes.flatMap(({ node, files = [] }) =>
    files.map((file) => ({ ...file, node: shared ? "" : node, path: `${path}/${file.name}` })))
    .filter((row) => !volumes.has(`${row.node} ${row.path}`) &&
      matches([row.name, row.node, ...users(row)].join(" "), query));
  const lacking = nodes.filter(({ complete }) => !complete);
  return <>
    {[...groupBy(lacking, ({ unknown = "" }) => unknown)].map(([why, group]) => <Note key={why} tone="warn">
      The files on {group.map(({ node }) => node).join(", ")} are {why ? `unknown: ${why}`
        : "not all listed: there are too many, or some lie too deep or cannot be read"}.
    </Note>)}
    <Table name={name} rows={rows} keyOf={(row) => `${row.node} ${row.name}`}
      empty={lacking.length > 0 ? "No other files are known." : "The folder has no files other than volumes."}
      columns={[
        { title: "File", value: (row) => row.name, cell: (row) => <FileName file={row} />, style: "wrap" },
        { title: "Node", value: (row) => row.node, cell: ({ node }) => node ? <NodeLink name={node} /> : "shared" },
        { title: "Size", value: (row) => row.size, cell: (row) => size(row.size), style: "number" },
        { title: "Allocated", value: (row) => row.allocated, cell: (row) => size(row.allocated), style: "number wide" },
        { title: "Attached to", value: (row) => users(row).join(), style: "wide",
          cell: (row) => <MachineLinks names={users(row)} /> },
        { title: "Changed", value: (row) => row.modified_ms, cell: (row) => time(row.modified_ms), style: "wide" },
        { title: "", style: "end", cell: (row) => /\.iso$/i.test(row.name) && <Action command="vm set" label="Insert…"
          look="plain" dialog={(command) => <InsertDialog command={command} file={row} />} /> },
      ]} />
  </>;
}

function Listing({ storage }: { storage: string }) {
  const name = `files of ${storage}`, [query, filter] = useFilter(name);
  return <Card title={`Other files in ${storage}`} actions={filter}>
    <Await loaded={useStorageFiles(storage)}>{(listing) =>
      <Files name={name} query={query} listing={listing} />}</Await>
  </Card>;
}

/** The files of a storage that are no volumes. Only admins may list them. */
export function OtherFiles({ storage }: { storage: string }) {
  const denied = useWhyNot("admin", true);
  return denied ? <Note tone="idle">Other files in {storage} are not listed. {denied}</Note>
    : <Listing storage={storage} />;
}
