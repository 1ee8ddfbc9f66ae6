import { useResource } from "../api/resources";
import type { Job } from "../api/types";
import { Action } from "../commands/Action";
import { textsOf } from "../commands/commandLine";
import { JobDialog, otherZoneOf } from "../commands/JobDialog";
import { durationWord, NONE, time } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Card, Page, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { type Column, Table } from "../shared/Table";
import { hasFailed } from "./OperationTable";

export const useJobs = () => useResource<Job[]>("/v1/jobs", { on: /^operation-/ });

function commandText({ noun, verb, arguments: given }: Job): string {
  return [noun, verb, ...Object.entries(given).map(([key, value]) => `${key}=${textsOf(value).join(",")}`)].join(" ");
}

function intervalText(job: Job): string {
  const { every_ms, days } = job, zone = otherZoneOf(job);
  return every_ms ? durationWord(every_ms) + (days ? ` on ${days}` : "") + (zone ? ` (${zone})` : "") : "once";
}

function JobMenu({ job }: { job: Job }) {
  const { name, disabled } = job, toggle = disabled ? "Enable" : "Disable";
  return <Menu label={`Actions for the job ${name}`}>
    <Action command="job set" label="Edit…" dialog={(command) => <JobDialog command={command} job={job} />} />
    <Action command="job run" label="Run now…" title={`Run ${name}`} args={{ name }} />
    <Action command="job set" label={`${toggle}…`} title={`${toggle} ${name}`} verb={toggle} fields={[]}
      args={{ name, [disabled ? "enable" : "disable"]: true }} />
    <Action command="job remove" label="Remove…" title={`Remove ${name}`} args={{ name }} />
  </Menu>;
}

function LastRun({ job: { last, last_state: state = "", note } }: { job: Job }) {
  if (state === "open") return <State tone="busy">running</State>;
  if (!note && !hasFailed({ state })) return null;
  const text = note || (state === "unknown" ? "outcome unknown" : "last run failed");
  return <State tone="bad"><a href={link("operations", last)}>{text}</a></State>;
}

/** `details` say what each job does. A failure is beside the name, which a phone shows too. */
export function jobColumns(...details: Column<Job>[]): Column<Job>[] {
  return [
    { title: "Name", value: ({ name }) => name, style: "wrap", cell: (job) =>
      <><span class="name">{job.name}</span><div><LastRun job={job} /></div></> },
    ...details,
    { title: "Every", value: (job) => job.every_ms, style: "wide", cell: intervalText },
    { title: "Next run", value: ({ due }) => due ?? "",
      cell: ({ due, disabled }) => disabled ? "disabled" : time(due) },
    { title: "Runs", value: ({ runs }) => runs, style: "number wide" },
    { title: "Last run", style: "wide",
      cell: ({ last }) => last ? <a href={link("operations", last)}>operation {last}</a> : NONE },
    { title: "", style: "end", cell: (job) => <JobMenu job={job} /> },
  ];
}

export function JobsPage() {
  return <Page title="Jobs" actions={<Action command="job add" label="Add job" icon="plus"
    dialog={(command) => <JobDialog command={command} />} />}>
    <Await loaded={useJobs()}>{(jobs) => <Card>
      <Table name="jobs" rows={jobs} keyOf={({ name }) => name}
        empty="There are no jobs. A job runs a command at a set time or interval." columns={jobColumns(
          { title: "Command", style: "wide wrap", cell: (job) => <code>{commandText(job)}</code> },
          { title: "User", value: ({ who }) => who, style: "wide" },
        )} />
    </Card>}</Await>
  </Page>;
}
