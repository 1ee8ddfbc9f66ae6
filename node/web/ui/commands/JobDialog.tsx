// Adds or changes a job.
import { useMemo, useState } from "preact/hooks";
import { useCommands } from "../api/cluster";
import { ApiError, request, url } from "../api/request";
import { refreshResources } from "../api/resources";
import type { Args, Command, Job, Parameter } from "../api/types";
import { capital, durationWord } from "../shared/format";
import { Note } from "../shared/parts";
import { CommandDialog } from "./CommandDialog";
import { commandWords, essaim, textsOf } from "./commandLine";
import { hasForm } from "./CommandsPage";
import { nameToType } from "./danger";
import {
  Choice, Field, Fields, type FieldsProps, type Option, parametersExcept, parametersNamed, TextInput,
} from "./fields";
import { NEED_A_REPOSITORY, useMissing, useRepositories } from "./missing";
import { useCommand } from "./run";
import { argsOf, isComplete, type Values } from "./values";

export const BACKUP = "backup run";
const BACKUP_DEFAULTS = { all: "yes", keep: "7d,4w,6m" };
const BACKUP_HOUR = 2;
const SCOPES: Option[] = [["all", "All guests"], ["tag", "Guests with a tag"], ["name", "One guest"]];

export const commandOf = ({ noun, verb }: Job) => `${noun} ${verb}`;

/** The text of a datetime-local input. */
function localTime(date: Date): string {
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** The time zone of a job's weekdays, unless it is the browser's. */
export function otherZoneOf({ days, due, utc_offset_seconds: offset = 0 }: Job): string | undefined {
  if (!days || offset === -60 * new Date(due ?? Date.now()).getTimezoneOffset()) return undefined;
  return `UTC${offset < 0 ? "-" : "+"}${new Date(Math.abs(offset) * 1000).toISOString().slice(11, 16)}`;
}

function nextNight(): string {
  const date = new Date();
  date.setHours(BACKUP_HOUR + (date.getHours() < BACKUP_HOUR ? 0 : 24), 0);
  return localTime(date);
}

function scheduleOf(job: Job | undefined): Values {
  return { every_ms: job?.every_ms ? durationWord(job.every_ms) : "", days: job?.days || "all",
    first: job?.due ? localTime(new Date(job.due)) : "" };
}

function valuesOf(job: Job | undefined): Values {
  return Object.fromEntries(Object.entries(job?.arguments ?? {}).map(([key, one]) => [key, textsOf(one).join("\n")]));
}

/** A job takes its arguments as texts. Those for which the form has no field, and empty ones, are kept. */
function jobArguments(parameters: Parameter[], values: Values, before: Args = {}): Args {
  const kept = Object.entries(before).filter(([key, value]) =>
    value === "" || !parameters.some((one) => one.key === key));
  const given = Object.entries(argsOf(parameters, values)).map(([key, value]): [string, unknown] =>
    [key, value === true ? "yes" : Array.isArray(value) ? value : textsOf(value)[0]]);
  return Object.fromEntries([...kept, ...given]);
}

function canBeScheduled(command: Command): boolean {
  return command.job && hasForm(command) && nameToType(command, {}, "") === null &&
    !command.parameters.some(({ key }) => key === "definition");
}

/** The route of a command such as "vm start" takes one guest, but its job takes several, and a tag. */
function withSelection(command: Command, many: Command | undefined): Command {
  const [action, names, tag] = many ? parametersNamed(many, ["action", "names", "tag"]) : [];
  if (command.noun !== "vm" || !action?.word?.split("|").includes(command.verb) || !names || !tag) return command;
  const more = { ...names, key: "more", label: "Further guests", help: null, option: null, positional: true };
  return { ...command, parameters: command.parameters.flatMap((one) =>
    one.key === "name" ? [{ ...one, required: false }, { ...more, job: true }, { ...tag, job: true }] : [one]) };
}

/** Saving replaces the whole command, which could bring back a shorter retention or a guest's former name. */
async function requireUnchanged(job: Job): Promise<void> {
  const textOf = (one: Job) => JSON.stringify([commandOf(one), Object.entries(one.arguments).sort()]);
  if (textOf(await request<Job>("GET", url`/v1/jobs/${job.name}`)) === textOf(job)) return;
  refreshResources();
  throw new ApiError({ code: "state_conflict", what: "the job has changed since this dialog was opened",
    why: "Nothing was saved. Close the dialog, and edit the job again." });
}

function BackupFields({ parameters, command, values, setValues: store }: FieldsProps) {
  // The same drive holds other data in another guest, so an exclusion does not pass to a new selection.
  const setValues = (next: Values) =>
    store(SCOPES.every(([key]) => next[key] === values[key]) ? next : { ...next, exclude: "" });
  const form = { command, values, setValues };
  const [scope, setScope] = useState(SCOPES.find(([key]) => values[key])?.[0] ?? "name");
  const change = (key: string) => {
    setScope(key);
    setValues({ ...values, name: "", tag: "", all: key === "all" ? "yes" : "" });
  };
  const main = [...["name", "tag"].filter((key) => key === scope || values[key]), "repository", "keep", "stop"];
  const rare = parameters.filter(({ key }) => ![...main, ...SCOPES.flat(), "job"].includes(key));
  const [hasRare] = useState(rare.some(({ key }) => values[key]));
  return <>
    <Field label="Selection" help={scope === "all" && "This includes future guests, but none with the tag no-backup."}>
      <Choice name="scope" value={scope} set={change} options={SCOPES} />
    </Field>
    <Fields {...form} parameters={parametersNamed(command, main)} />
    <details open={hasRare}>
      <summary>Label, disks and incremental backups</summary>
      <Fields {...form} parameters={rare} />
    </details>
  </>;
}

/** The arguments for the times that have changed. */
function useSchedule(command: Command, job: Job | undefined, initial: Values) {
  const before = scheduleOf(job), [values, setValues] = useState({ ...before, ...initial });
  const parameters = parametersNamed(command, ["every_ms", "days"])
    .map((one) => ({ ...one, required: one.key === "every_ms" && Boolean(job?.every_ms) }));
  const options = argsOf(parameters, values, before), first = values.first !== before.first && values.first;
  const date = new Date(values.first || Date.now()), zone = job && values.days !== "all" && otherZoneOf(job);
  return {
    options, words: first ? ["--at", first] : [],
    args: { ...options, ...first && { first_ms: date.getTime() },
      ...Boolean(first || options.days) && { utc_offset_seconds: -60 * date.getTimezoneOffset() } },
    complete: isComplete(parameters, values),
    fields: <>
      <Field label={job ? "Next run" : "First run"} help="In your browser's time zone">
        <TextInput name="first" type="datetime-local" value={values.first ?? ""}
          set={(text) => setValues({ ...values, first: text })} />
      </Field>
      <Fields command={command} parameters={parameters} values={values} setValues={setValues} />
      {zone && (first
        ? <Note tone="warn">With a new time, the weekdays count in your browser's time zone instead of {zone}.</Note>
        : <Note tone="idle">The weekdays count in {zone}.</Note>)}
    </>,
  };
}

/** `command` is "job set" if there is a `job`. With `backup`, a new job starts as a nightly backup of all guests. */
export function JobDialog({ command, job, backup }: { command: Command; job?: Job; backup?: boolean }) {
  const [name, setName] = useState(job?.name ?? ""), [chosen, choose] = useState(job ? commandOf(job) : "");
  const [values, setValues] = useState<Values>(backup ? BACKUP_DEFAULTS : valuesOf(job));
  const schedule = useSchedule(command, job, backup ? { every_ms: "1d", first: nextNight() } : {});
  const candidates = useCommands().data?.filter((one) => canBeScheduled(one) || (job && one.name === commandOf(job)));
  const row = candidates?.find((one) => one.name === (backup ? BACKUP : chosen)), many = useCommand("vm many");
  const inner = useMemo(() => row && withSelection(row, many), [row, many]);
  const before = job && commandOf(job) === chosen ? job.arguments : undefined;
  const parameters = (inner ? parametersExcept(inner, []) : []).filter((one) => one.job !== false);
  const given = jobArguments(parameters, values, before);
  const hasNoGuest = inner !== row && !given.name && !given.more && !given.tag;
  const missing = useMissing(inner, given) ?? (hasNoGuest && "Choose the guests.");
  // A command that is sent again is bound to the guests that have its names now, so an unchanged one is left out.
  const replaces = !before || JSON.stringify(given) !== JSON.stringify(jobArguments(parameters, valuesOf(job), before));
  // A new command names the only repository, so that it still runs once there is a second one.
  const [only, second] = useRepositories(NEED_A_REPOSITORY.includes(inner?.name ?? "")).data?.repositories ?? [];
  if (only && !second && !before) given.repository ??= only.name;
  const dangerous = replaces && inner !== undefined && nameToType(inner, given, "") !== null;
  const args = { name, ...schedule.args, ...replaces && { noun: inner?.noun, verb: inner?.verb, arguments: given } };
  const hasTimes = Object.keys(schedule.args).length > 0;
  const ready = name !== "" && schedule.complete && isComplete(parameters, values) &&
    (replaces ? inner !== undefined && !dangerous && !missing && (hasTimes || job !== undefined) : hasTimes);
  const line = essaim([...commandWords(command, { name: name || undefined, ...schedule.options }) ?? [],
    ...schedule.words, ...replaces ? ["--", ...(inner && commandWords(inner, given)) ?? ["WORDS"]] : []]);
  const others = Object.keys(given).filter((key) => !parameters.some((one) => one.key === key));
  const Inner = inner?.name === BACKUP ? BackupFields : Fields;
  return <CommandDialog command={command} args={args} ready={ready} line={replaces && others[0] ? undefined : line}
    precondition={job && replaces ? () => requireUnchanged(job) : undefined}
    title={job ? `Edit ${job.name}` : backup ? "Schedule backups" : "Add a job"} verb={job ? "Save" : "Add"}>
    {!job && <Field label="Job name"><TextInput name="job_name" value={name} set={setName} required /></Field>}
    {schedule.fields}
    <hr />
    {!backup && <Field label="Command" help={inner && capital(inner.summary)}>
      <Choice name="command" value={chosen} blank="Choose…" options={candidates?.map((one) => one.name) ?? []} required
        set={(text) => (choose(text), setValues(text === BACKUP ? BACKUP_DEFAULTS : {}))} />
    </Field>}
    {inner && <Inner command={inner} parameters={parameters} values={values} setValues={setValues} />}
    {inner && others.map((key) =>
      <Note key={key} tone="idle">The job keeps <code>{key}={textsOf(given[key]).join(",")}</code>.</Note>)}
    {replaces && missing && <Note tone="idle">{missing}</Note>}
    {inner && !job && !hasTimes && <Note tone="idle">Enter a first run or an interval.</Note>}
    {dangerous && <Note tone="warn">This command needs a confirmation. Schedule it from the command line.</Note>}
  </CommandDialog>;
}
