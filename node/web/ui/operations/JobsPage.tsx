import { useState } from "preact/hooks";
import { useCommands } from "../api/cluster";
import { useResource } from "../api/resources";
import type { Args, Command, Job } from "../api/types";
import { Action } from "../commands/Action";
import { CommandDialog } from "../commands/CommandDialog";
import { commandWords, essaim, textsOf } from "../commands/commandLine";
import { hasForm } from "../commands/CommandsPage";
import { nameToType } from "../commands/danger";
import { Choice, Field, Fields, parametersExcept, parametersNamed, TextInput } from "../commands/fields";
import { argsOf, isComplete, type Values } from "../commands/values";
import { capital, durationWord, NONE, time } from "../shared/format";
import { Card, Note, Page, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { Table } from "../shared/Table";

/** A job takes its command's arguments as texts. */
function asTexts(args: Args): Args {
  return Object.fromEntries(Object.entries(args).map(([key, value]) =>
    [key, value === true ? "yes" : Array.isArray(value) ? value : textsOf(value)[0]]));
}

function JobDialog({ command }: { command: Command }) {
  const [own, setOwn] = useState<Values>({}), [values, setValues] = useState<Values>({});
  const [chosen, choose] = useState(""), [first, setFirst] = useState("");
  const candidates = (useCommands().data ?? []).filter((one) => one.job && hasForm(one));
  const inner = candidates.find(({ name }) => name === chosen);
  const schedule = parametersNamed(command, ["name", "every_ms", "days"]);
  const parameters = inner ? parametersExcept(inner, []) : [], innerArgs = argsOf(parameters, values);
  const dangerous = inner !== undefined && nameToType(inner, innerArgs, "") !== null;
  const outer = argsOf(schedule, own);
  const line = essaim([...commandWords(command, outer) ?? [], ...first ? ["--at", first] : [], "--",
    ...(inner && commandWords(inner, innerArgs)) ?? ["WORDS"]]);
  return <CommandDialog command={command} title="Add a job" line={line}
    ready={inner !== undefined && !dangerous && isComplete(schedule, own) && isComplete(parameters, values)}
    args={{ ...outer, noun: inner?.noun, verb: inner?.verb, arguments: asTexts(innerArgs),
      first_ms: first ? new Date(first).getTime() : undefined,
      utc_offset_seconds: outer.days ? -60 * new Date(first || Date.now()).getTimezoneOffset() : undefined }}>
    <Fields command={command} parameters={schedule} values={own} setValues={setOwn} />
    <Field label="First run" help="In your browser's time zone.">
      <TextInput name="first" type="datetime-local" value={first} set={setFirst} />
    </Field>
    <Field label="Command" help={inner && capital(inner.summary)}>
      <Choice name="command" value={chosen} blank="" options={candidates.map(({ name }) => name)} required
        set={(name) => (choose(name), setValues({}))} />
    </Field>
    {inner && <Fields command={inner} parameters={parameters} values={values} setValues={setValues} />}
    {dangerous && <Note tone="warn">This command needs a confirmation. Schedule it from the command line.</Note>}
  </CommandDialog>;
}

function commandText({ noun, verb, arguments: given }: Job): string {
  return [noun, verb, ...Object.entries(given).map(([key, value]) => `${key}=${textsOf(value).join(",")}`)].join(" ");
}

export function JobsPage() {
  return <Page title="Jobs" actions={<Action command="job add" label="Add job" icon="plus"
    dialog={(command) => <JobDialog command={command} />} />}>
    <Await loaded={useResource<Job[]>("/v1/jobs", { on: /^operation-/ })}>{(jobs) => <Card>
      <Table name="jobs" rows={jobs} keyOf={({ name }) => name}
        empty="There are no jobs. A job runs a command at a set time or interval." columns={[
          { title: "Name", value: ({ name }) => name, cell: ({ name }) => <span class="name">{name}</span> },
          { title: "Command", style: "wide wrap",
            cell: (job) => <><code>{commandText(job)}</code>
              {job.note && <div><State tone="warn">{job.note}</State></div>}</> },
          { title: "Every", value: (job) => job.every_ms, style: "wide",
            cell: ({ every_ms, days }) => every_ms ? durationWord(every_ms) + (days ? ` on ${days}` : "") : "once" },
          { title: "Next run", value: ({ due }) => due ?? "",
            cell: ({ due, disabled }) => disabled ? "disabled" : time(due) },
          { title: "Runs", value: ({ runs }) => runs, style: "number wide" },
          { title: "Last run", style: "wide",
            cell: ({ last }) => last ? <a href={link("operations", last)}>operation {last}</a> : NONE },
          { title: "Added by", value: ({ who }) => who, style: "wide" },
          { title: "", style: "end", cell: ({ name }) => <>
            <Action command="job run" label="Run now" look="plain" title={`Run ${name}`} args={{ name }} />
            <Action command="job remove" label="Remove" look="plain" title={`Remove ${name}`} args={{ name }} />
          </> },
        ]} />
    </Card>}</Await>
  </Page>;
}
