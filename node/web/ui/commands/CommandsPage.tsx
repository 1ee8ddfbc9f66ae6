import { useCommands } from "../api/cluster";
import type { Command } from "../api/types";
import { openDialog } from "../shared/Dialog";
import { capital, groupBy, matches } from "../shared/format";
import { Card, Empty, Page } from "../shared/parts";
import { Await } from "../shared/Problem";
import { useFilter } from "../shared/Table";
import { Action } from "./Action";
import { Answer } from "./Answer";
import { CommandForm, type FormOptions } from "./CommandDialog";
import { routeOf } from "./run";

/** These stream, block, take a file as their body, or belong to the log-in. */
const NO_FORM =
  /^\/v1\/(watch\/|log$|cluster\/(backup|restore)|session|master\/seize|operations\/.*\/result|backups\/extract)/;
const ON_JOBS_PAGE = ["job add", "job set"];

export function hasForm(command: Command): boolean {
  return !command.internal && !NO_FORM.test(command.path) && !ON_JOBS_PAGE.includes(command.name);
}

/** Labels for commands whose verb alone says too little. */
const LABELS: Record<string, string> = {
  "vm undefine": "Remove, but keep the disks", "vm confirm": "Delete the old disks",
  "vm revert": "Revert to a kept state",
  "node replace": "Replace with a new host", "drbd use-copy": "Use an outdated copy", "drbd undo": "Undo a repair",
};

/** The answer of an unknown command may matter, so the dialog stays open to show it. */
function answerOf(command: Command): FormOptions["showAnswer"] {
  if (command.operation) return undefined;
  return (answer) => Object.keys(answer ?? {}).length || command.method === "GET"
    ? <Answer value={answer} name={command.name} /> : "Done.";
}

export function openForm(command: Command): void {
  openDialog(<CommandForm command={command} title={command.name} verb="Run" showAnswer={answerOf(command)} />);
}

/** Buttons for the commands about one resource that no page has placed, such as those of a later release. */
export function OtherActions({ path, subject, except, unless }: {
  path: string; subject: string; except: string[];
  /** Why the command with that verb makes no sense now. */
  unless: (verb: string) => string | false | undefined;
}) {
  const key = /\{(\w+)\}/.exec(path)?.[1] ?? "";
  const others = useCommands().data?.filter((command) =>
    hasForm(command) && command.path.startsWith(path) && command.writes && !except.includes(command.name));
  return <>{others?.map((command) => {
    const label = LABELS[command.name] ?? capital(command.name.replace(/^(vm|node|drbd) /, "").replaceAll("-", " "));
    return <Action key={command.name} command={routeOf(command)} label={`${label}…`} title={`${label}: ${subject}`}
      args={{ [key]: subject }} unless={unless(command.verb)} showAnswer={answerOf(command)} />;
  })}</>;
}

export function CommandsPage() {
  const [query, filter] = useFilter("commands");
  return <Page title="Commands" actions={filter}>
    <Await loaded={useCommands()}>{(all) => {
      const shown = all.filter((command) => hasForm(command) && matches(`${command.name} ${command.summary}`, query));
      if (shown.length === 0) return <Empty>Nothing matches the filter.</Empty>;
      return <div class="masonry">{[...groupBy(shown, ({ noun }) => noun || "essaim")].map(([noun, commands]) =>
        <Card key={noun} title={noun}>{commands.map((command) =>
          <button key={routeOf(command)} class="list-item" onClick={() => openForm(command)}>
            <code>{command.name}</code><span class="muted">{command.summary}</span>
          </button>)}
        </Card>)}
      </div>;
    }}</Await>
  </Page>;
}
