// The dialog around every command: its verdict, its confirmation, its command line and its answer.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useMachines } from "../api/cluster";
import { refusalOf, session } from "../api/request";
import { useResource } from "../api/resources";
import type { Args, Command, Refusal } from "../api/types";
import { Copyable } from "../shared/Copyable";
import { CancelButton, closeDialog, Dialog, openDialog } from "../shared/Dialog";
import { capital } from "../shared/format";
import { type Children, Note } from "../shared/parts";
import { Await, Problem, ResultText, Why } from "../shared/Problem";
import { useStore } from "../shared/store";
import { answerToast, toast } from "../shared/toasts";
import { commandLine, textsOf } from "./commandLine";
import { nameToType } from "./danger";
import { useDryRun, type Verdict } from "./dryRun";
import { DialogRequest, Field, Fields, parametersExcept, parametersNamed, TextInput } from "./fields";
import { useMissing } from "./missing";
import { hasParameter, routeOf, run, useWhyNot } from "./run";
import { argsOf, isComplete, type Values } from "./values";

const UNKNOWN_OUTCOME = ["no_answer", "outcome_unknown"];

export interface DialogOptions {
  title: string;
  /** The label of the button. */
  verb?: string;
  /** Colours the button. Commands in danger.ts also need a name typed. */
  danger?: boolean;
  /** Called when the command has succeeded. */
  then?: () => void;
  /** Shows an answer that the user needs, such as a new token. */
  showAnswer?: (answer: unknown, args: Args) => ComponentChildren;
}

/** A refusal of an `untouched` form is about the cluster's state, and is no mistake of the user. */
export function VerdictNote({ verdict, untouched }: { verdict: Verdict | undefined; untouched?: boolean }) {
  if (!verdict) return <Note tone="idle">Checking…</Note>;
  const { refusal } = verdict;
  if (refusal?.why && untouched) {
    return <Note tone="warn"><strong>This would be refused now</strong><Why refusal={refusal} /></Note>;
  }
  if (refusal) return <Problem refusal={{ ...refusal, what: `Dry run: ${refusal.what}` }} />;
  return <Note tone="good"><strong>The dry run passed</strong><ResultText text={verdict.plan} /></Note>;
}

/** The help texts are half of the list of commands, so they are fetched only for a reader. */
function Help({ command }: { command: Command }) {
  const [open, setOpen] = useState(false);
  const loaded = useResource<Command[]>(open ? "/v1/commands" : "", { everyMs: 600_000 });
  const textOf = (all: Command[]) => all.find((one) => routeOf(one) === routeOf(command))?.help ?? command.summary;
  return command.internal ? null : <details class="help" onToggle={(event) => setOpen(event.currentTarget.open)}>
    <summary>About this command</summary>
    {open && <Await loaded={loaded}>{(all) =>
      textOf(all).split("\n\n").map((paragraph) => <p key={paragraph}>{paragraph}</p>)}</Await>}
  </details>;
}

/** Says so if a guest's name in the arguments has passed to another guest while the dialog was open. */
function useReplacedGuest(command: Command, args: Args): string | undefined {
  const names = command.parameters.flatMap(({ key, value_type }) =>
    value_type === "guest" ? textsOf(args[key] ?? []) : []);
  const guests = useMachines().data?.vms.filter(({ name, managed, node, placed }) =>
    managed && node === placed && names.includes(name)) ?? [];
  const [first] = useState(new Map<string, string>());
  for (const { name, uuid } of guests) first.set(name, first.get(name) ?? uuid);
  const other = guests.find(({ name, uuid }) => first.get(name) !== uuid);
  return other && `Another guest is now called ${other.name}. Close this dialog, and open it again.`;
}

export function CommandDialog({ command, args, ready: filled, check, line, wide, precondition, children, ...options }:
  Children & DialogOptions & {
    command: Command; args: Args; ready: boolean; wide?: boolean;
    /** False if the caller shows verdicts itself. */
    check?: boolean;
    line?: string;
    /** The command is sent only once this has resolved. */
    precondition?: () => Promise<void>;
  }) {
  const [typed, setTyped] = useState(""), [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState<{ asked: string; refusal: Refusal }>();
  const [answer, setAnswer] = useState<ComponentChildren>();
  const missing = useMissing(command, args), ready = filled && !missing;
  const name = nameToType(command, args, useStore(session)?.node ?? "");
  const replaced = useReplacedGuest(command, args), denied = useWhyNot(command.role, command.writes, []) ?? replaced;
  const confirmed = name !== null && hasParameter(command, "confirm") ? { ...args, confirm: name } : args;
  const checks = ready && check !== false && !denied && hasParameter(command, "dry_run");
  const verdict = useDryRun(command, checks ? confirmed : null);
  const shownLine = line ?? commandLine(command, args), asked = JSON.stringify(args);
  const allowed = ready && !busy && !denied && (name === null || typed === name);
  const open = useRef(true), [firstAsked] = useState(asked);
  const mayHaveActed = busy || Boolean(answer) || UNKNOWN_OUTCOME.includes(failure?.refusal.code ?? "");
  useLayoutEffect(() => () => { open.current = false; }, []);

  const fail = (refusal: Refusal) => {
    if (open.current) setFailure({ asked, refusal });
    else toast("bad", `${options.title}: failed`, <Problem refusal={refusal} />);
  };
  const answerDialog = (shown: ComponentChildren) =>
    <Dialog title={options.title} wide={wide} keep footer={<CancelButton label="Done" />}>{shown}</Dialog>;
  const finish = (result: unknown) => {
    const shown = options.showAnswer?.(result, args);
    if (shown && open.current) return setAnswer(shown);
    if (!command.operation && shown) {
      answerToast(`${options.title}: done`, () => openDialog(answerDialog(shown)));
    } else if (!command.operation) {
      toast("good", `${options.title}: done`, <Copyable text={shownLine} />);
    }
    if (open.current) closeDialog();
  };
  const submit = () => {
    if (!allowed) return;
    setBusy(true);
    setFailure(undefined);
    // The name may have passed to another guest since the dry run.
    const bound = name !== null && verdict?.confirm ? { ...args, confirm: verdict.confirm } : confirmed;
    Promise.resolve(precondition?.()).then(() => run(command, bound, { ...options, line: shownLine }))
      .then(finish, (error) => fail(refusalOf(error))).finally(() => setBusy(false));
  };

  if (answer && command.method !== "GET") return answerDialog(answer);
  return <Dialog title={options.title} wide={wide || Boolean(answer)} onSubmit={submit} footer={<>
    {failure?.asked === asked && <Problem refusal={failure.refusal} />}
    {busy && command.writes && <Note tone="idle">The command goes on if you close this dialog.</Note>}
    <Copyable text={shownLine} />
    <CancelButton label={mayHaveActed || command.verb === "cancel" ? "Close" : undefined} />
    <button type="submit" class={options.danger || name !== null ? "danger" : "primary"} disabled={!allowed}>
      {busy ? "Working…" : options.verb ?? capital(command.verb.replaceAll("-", " "))}
    </button>
  </>}>
    <DialogRequest.Provider value={{ command, args }}>{children}</DialogRequest.Provider>
    {filled && missing && <Note tone="idle">{missing}</Note>}
    {denied && <Note tone="warn">{denied}</Note>}
    {checks && failure?.asked !== asked && <VerdictNote verdict={verdict} untouched={asked === firstAsked} />}
    {name !== null && ready && <Field label="Confirmation" help={<>Type <strong>{name}</strong> to continue.</>}>
      <TextInput name="confirm" value={typed} set={setTyped} />
    </Field>}
    {answer ?? <Help command={command} />}
  </Dialog>;
}

export interface FormOptions extends DialogOptions {
  /** Arguments that the user does not edit. */
  args?: Args;
  /** The keys of the fields to show. The default is all. */
  fields?: string[];
  /** The first contents of fields. */
  initial?: Values;
  /** The present settings, for a form that changes them. */
  current?: Values;
}

/** A form generated from the command's row. */
export function CommandForm({ command, args = {}, fields, initial, current, ...options }:
  FormOptions & { command: Command }) {
  const [values, setValues] = useState<Values>({ ...current, ...initial });
  const parameters = fields ? parametersNamed(command, fields) : parametersExcept(command, Object.keys(args));
  const given = argsOf(parameters, values, current);
  const edits = current !== undefined || command.method === "PATCH";
  const ready = isComplete(parameters, values) && (!edits || !parameters.length || Object.keys(given).length > 0);
  // A dry run must not contact a URL, or judge a password, that is half typed.
  const check = !parameters.some(({ key, secret }) => secret || key === "url");
  return <CommandDialog {...options} command={command} args={{ ...args, ...given }} ready={ready} check={check}>
    {!fields?.length && <p class="muted">{capital(command.summary)}.</p>}
    {parameters.length > 0 &&
      <Fields command={command} parameters={parameters} values={values} setValues={setValues} />}
  </CommandDialog>;
}
