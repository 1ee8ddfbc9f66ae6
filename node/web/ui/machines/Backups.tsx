import { url } from "../api/request";
import { useResource } from "../api/resources";
import { Action } from "../commands/Action";
import { count, size, time } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badge, Card, Empty, Note } from "../shared/parts";
import { Await } from "../shared/Problem";
import { Table } from "../shared/Table";
import { BackupFilesDialog } from "./BackupFiles";
import { copyName, type Guest, isAlive, useGuests } from "./guests";

interface Backup {
  id: string; repository: string; uuid: string; time_ms: number; label: string; size: number; excluded?: string[];
  doubtful?: boolean; omitted?: string[]; consistency?: string; foreign?: boolean;
}
interface Catalog { backups: Backup[]; unreadable: { repository: string; why: string }[] }

const CHANGES = /^operation-end (backup|repository)/;
const CATALOG_MS = 300_000; // Each fetch runs restic on the node.

function Actions({ guest, backup: { id, repository, time_ms } }: { guest: Guest; backup: Backup }) {
  const { name } = guest, args = { name, id, repository };
  // This is also for an emptied field, which would otherwise replace the machine.
  const copy = { as: copyName(useGuests().data, name) };
  return <Menu label={`Actions for the backup ${id}`}>
    <Action command="backup restore" label="Restore…" title={`Restore ${name}`} args={args} fields={["storage"]}
      unless={isAlive(guest) && "Shut the machine down first, or restore a copy."} />
    <Action command="backup restore" label="Restore a copy…" title={`Restore a copy of ${name}`}
      args={{ ...args, ...copy }} fields={["as", "node", "storage"]} initial={copy} />
    <Action command="backup files" label="Browse files…"
      dialog={() => <BackupFilesDialog title={`Files of ${name}, ${time(time_ms)}`} backup={args} />} />
    <hr />
    <Action command="backup remove" label="Delete…" title={`Delete the backup ${id}`} args={{ backup: id, repository }}
      fields={[]} />
  </Menu>;
}

function Remarks({ backup: { label, excluded = [], omitted = [], doubtful, foreign } }: { backup: Backup }) {
  const without = [...excluded, ...omitted].join(", ");
  return <span class="badges">
    {label}
    {without && <Badge tone="warn">without {without}</Badge>}
    {doubtful && <Badge tone="warn">DRBD copies may have differed</Badge>}
    {foreign && <Badge>of another cluster</Badge>}
  </span>;
}

function BackupList({ guest }: { guest: Guest }) {
  const loaded = useResource<Catalog>(url`/v1/backups?name=${guest.name}`, { on: CHANGES, everyMs: CATALOG_MS });
  return <Await loaded={loaded}>{({ backups, unreadable }) => {
    const own = backups.filter(({ uuid }) => uuid === guest.uuid);
    return <>
      {unreadable.map(({ repository, why }) =>
        <Note key={repository} tone="warn">Backups in {repository} may be missing: {why}</Note>)}
      {own.length < backups.length && <Note tone="idle">
        A former machine of this name has <a href="#/backups">{count(backups.length - own.length, "backup")}</a>.
      </Note>}
      <Table name={`backups of ${guest.name}`} rows={own} keyOf={({ id, repository }) => `${repository} ${id}`}
        empty="No backups were found." columns={[
          { title: "Time", value: (row) => row.time_ms, cell: (row) => time(row.time_ms) },
          { title: "Label", value: (row) => row.label, cell: (row) => <Remarks backup={row} /> },
          { title: "Consistency", value: ({ consistency = "unknown" }) => consistency.replace("_", " "),
            style: "wide" },
          { title: "Repository", value: (row) => row.repository, style: "wide" },
          { title: "Data", value: (row) => row.size, cell: (row) => size(row.size), style: "number" },
          { title: "", style: "end", cell: (row) => <Actions guest={guest} backup={row} /> },
        ]} />
    </>;
  }}</Await>;
}

export function Backups({ guest }: { guest: Guest }) {
  const loaded = useResource<{ repositories: unknown[] }>("/v1/repositories", { on: CHANGES });
  const { name } = guest, none = loaded.data?.repositories.length === 0 && "There is no repository.";
  return <Card title="Backups" actions={<Action command="backup run" label="Back up…" title={`Back up ${name}`}
    verb="Back up" args={{ name }} unless={none}
    fields={["repository", "label", "exclude", guest.kind === "container" ? "stop" : "incremental"]} />}>
    <Await loaded={loaded}>{() =>
      none ? <Empty>{none} <a href="#/backups">Add one</a></Empty> : <BackupList guest={guest} />}</Await>
  </Card>;
}
