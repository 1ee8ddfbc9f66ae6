import { useResource } from "../api/resources";
import { Action } from "../commands/Action";
import { BACKUP, commandOf, JobDialog } from "../commands/JobDialog";
import { BACKUP_EVENTS, type Repository, useRepositories } from "../commands/missing";
import { copyName, isAlive, useGuests } from "../machines/guests";
import { jobColumns, useJobs } from "../operations/JobsPage";
import { Copyable } from "../shared/Copyable";
import { duration, NONE, size, time } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Card, Note, Page, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { Table } from "../shared/Table";

interface Backup {
  id: string; repository: string; name: string; time_ms: number; label: string; size: number; excluded?: string[];
  doubtful?: boolean; omitted?: string[]; consistency?: string; foreign?: boolean; uuid: string;
}
interface Catalog { backups: Backup[]; unreadable: { repository: string; why: string }[] }
interface LastBackup {
  name: string; failed: boolean; overdue: boolean; uncovered?: boolean; operation?: number; age_seconds?: number;
}

const CATALOG_MS = 300_000; // Each fetch runs restic on the node.

const useCatalog = () => useResource<Catalog>("/v1/backups", { on: BACKUP_EVENTS, everyMs: CATALOG_MS });

function RepositoryProblem({ repository: { name, damaged } }: { repository: Repository }) {
  const { data, error } = useCatalog(), failure = error ?? data?.unreadable.find((one) => one.repository === name);
  if (damaged) return <State tone="bad">damaged</State>;
  return failure ? <State tone="warn" title={failure.why}>not readable from this node</State> : <>{NONE}</>;
}

function Added({ password }: { password?: string }) {
  return password ? <>
    <Copyable text={password} />
    <Note tone="warn">
      Keep the password outside the cluster: no backup can be restored without it.
    </Note>
  </> : <>The repository was added.</>;
}

function Repositories({ rows }: { rows: Repository[] }) {
  return <Card title="Repositories" actions={<Action command="repository add" label="Add repository" icon="plus"
    fields={["name", "location", "password", "create", "s3_key", "s3_password"]}
    showAnswer={(answer) => <Added {...answer as { password?: string }} />} />}>
    <Table name="repositories" rows={rows} keyOf={({ name }) => name}
      empty="There is no repository. It can be a folder, an SFTP server or an S3 bucket." columns={[
        { title: "Name", value: ({ name }) => name },
        { title: "Location", value: ({ location }) => location, style: "wrap" },
        { title: "Problem", cell: (row) => <RepositoryProblem repository={row} /> },
        { title: "", style: "end", cell: ({ name }) => <Menu label={`Actions for ${name}`}>
          <Action command="backup check" label="Check…" title={`Check ${name}`} args={{ repository: name }} />
          <Action command="repository password" label="Password…" title={`Password of ${name}`} verb="Show"
            args={{ name }} showAnswer={(answer) => <Added {...answer as { password: string }} />} />
          <Action command="repository remove" label="Remove…" title={`Remove ${name}`} args={{ name }} />
        </Menu> },
      ]} />
  </Card>;
}

function Schedules() {
  return <Card title="Schedules" actions={<Action command="job add" label="Add schedule" icon="plus"
    dialog={(command) => <JobDialog command={command} backup />} />}>
    <Await loaded={useJobs()}>{(jobs) =>
      <Table name="schedules" rows={jobs.filter((job) => commandOf(job) === BACKUP)} keyOf={({ name }) => name}
        empty="No backups are scheduled." columns={jobColumns(
          { title: "Guests", value: ({ arguments: { all, tag, name, exclude } }) =>
            [name, all && "all guests", tag && `tag ${String(tag)}`, exclude && `without ${String(exclude)}`]
              .filter(Boolean).join(", ") },
          { title: "Repository", value: (job) => String(job.arguments.repository ?? NONE), style: "wide" },
          { title: "Retention", value: (job) => String(job.arguments.keep ?? "all"), style: "wide" },
        )} />}
    </Await>
  </Card>;
}

function problemOf({ failed, overdue, uncovered, operation }: LastBackup) {
  if (failed) return <State tone="bad"><a href={link("operations", operation ?? "")}>failed</a></State>;
  if (uncovered) return <State tone="warn">no job backs it up</State>;
  return overdue ? <State tone="warn">overdue</State> : NONE;
}

function LastBackups() {
  const loaded = useResource<{ machines: LastBackup[] }>("/v1/backups/status", { on: BACKUP_EVENTS });
  return <Card title="Machines"><Await loaded={loaded}>{({ machines }) =>
    <Table name="last backups" rows={machines} keyOf={({ name }) => name} empty="There are no machines." columns={[
      { title: "Name", value: ({ name }) => name },
      { title: "Last backup", value: ({ age_seconds }) => age_seconds ?? Infinity,
        cell: ({ age_seconds }) => age_seconds === undefined ? "never" : `${duration(age_seconds * 1000)} ago` },
      { title: "Problem", cell: problemOf },
      { title: "", style: "end", cell: ({ name }) => <Action command="backup run" label="Back up…" look="plain"
        title={`Back up ${name}`} args={{ name }} fields={["repository", "label", "exclude", "stop"]} /> },
    ]} />}
  </Await></Card>;
}

/** The guest may have been renamed. A copy is proposed if it runs, or if another guest has the name. */
function Restore({ backup: { id, uuid, name: saved, repository } }: { backup: Backup }) {
  const guests = useGuests().data ?? [], own = guests.find((one) => one.managed && one.uuid === uuid);
  const name = own?.name ?? saved, copies = own ? isAlive(own) && !own.stale : guests.some((one) => one.name === name);
  return <Action command="backup restore" label="Restore…" title={`Restore ${name}`} args={{ name, id, repository }}
    fields={["as", "disk", "node", "storage"]} initial={copies ? { as: copyName(guests, name) } : undefined} />;
}

function BackupActions({ backup }: { backup: Backup }) {
  const { id, repository } = backup;
  return <Menu label={`Actions for the backup ${id}`}>
    <Restore backup={backup} />
    <Action command="backup remove" label="Delete…" title={`Delete the backup ${id}`} args={{ backup: id, repository }}
      fields={[]} />
  </Menu>;
}

function Backups() {
  const loaded = useCatalog();
  return <Card title="Backups"><Await loaded={loaded}>{({ backups, unreadable }) => <>
    {unreadable.map(({ repository, why }) =>
      <Note key={repository} tone="warn">Backups of {repository} may be missing: {why}</Note>)}
    {backups.filter(({ doubtful }) => doubtful).map(({ id, name, time_ms }) =>
      <Note key={id} tone="warn">The backup of {name} from {time(new Date(time_ms).toISOString())} was read from one of
        two DRBD copies that may have differed.</Note>)}
    <Table name="backups" rows={backups} keyOf={({ id, repository }) => `${repository} ${id}`}
      empty="No backups were found." columns={[
      { title: "Machine", value: ({ name }) => name },
      { title: "Time", value: ({ time_ms }) => time_ms, cell: ({ time_ms }) => time(new Date(time_ms).toISOString()) },
      { title: "Label", value: ({ label }) => label },
      { title: "Without", value: ({ excluded = [], omitted = [] }) => [...excluded, ...omitted].join(", "),
        style: "wide" },
      { title: "State", style: "wide", value: ({ consistency = "unknown", foreign }) =>
        consistency.replace("_", " ") + (foreign ? ", of another cluster" : "") },
      { title: "Data", value: (backup) => backup.size, cell: (backup) => size(backup.size), style: "number wide" },
      { title: "Repository", value: ({ repository }) => repository, style: "wide" },
      { title: "", style: "end", cell: (backup) => <BackupActions backup={backup} /> },
    ]} />
  </>}</Await></Card>;
}

export function BackupsPage() {
  return <Page title="Backups"><Await loaded={useRepositories()}>{({ repositories }) => <>
    <Repositories rows={repositories} />
    {repositories.length > 0 && <><Schedules /><LastBackups /><Backups /></>}
  </>}</Await></Page>;
}
