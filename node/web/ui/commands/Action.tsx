import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import { refusalOf } from "../api/request";
import type { Command, Machine } from "../api/types";
import { openDialog } from "../shared/Dialog";
import { Icon, type IconName } from "../shared/Icon";
import { Why } from "../shared/Problem";
import { toast } from "../shared/toasts";
import { CommandForm, type FormOptions } from "./CommandDialog";
import { commandLine } from "./commandLine";
import { run, useCommand, useWhyNot } from "./run";

interface ActionProps extends Partial<FormOptions> {
  /** A command such as "vm start", or a route such as "POST /v1/users". */
  command: string;
  label: string;
  icon?: IconName;
  look?: "primary" | "plain";
  /** Why the action makes no sense now. */
  unless?: string | false;
  /** The machines that it acts on, for operators who are limited to a tag. */
  machines?: Machine[];
  /** Runs without a dialog. */
  atOnce?: boolean;
  /** Replaces the generated form. */
  dialog?: (command: Command) => VNode;
}

/** A button for a command. It is missing if the daemon lacks the command, and says why if it is disabled. */
export function Action({ command: name, label, icon, look, unless, machines, atOnce, dialog, ...form }: ActionProps) {
  const command = useCommand(name), sending = useRef(false);
  const why = useWhyNot(command?.role ?? "admin", command?.method !== "GET", machines) ?? unless;
  if (!command) return null;
  const title = form.title ?? label, args = form.args ?? {};
  const fail = (error: unknown) =>
    toast("bad", `${title}: ${refusalOf(error).what}`, <Why refusal={refusalOf(error)} />);
  const act = (click: MouseEvent) => {
    if (!atOnce) return openDialog(dialog?.(command) ?? <CommandForm {...form} command={command} title={title} />);
    if (sending.current || click.detail > 1) return; // The second click of a double click is not a second request.
    sending.current = true;
    run(command, args, { title }).catch(fail).finally(() => sending.current = false);
  };
  return <button type="button" class={look} disabled={Boolean(why)} onClick={act}
    aria-haspopup={atOnce ? undefined : "dialog"}
    title={why || (dialog ? undefined : commandLine(command, args))}>
    {icon && <Icon name={icon} />}<span class="label">{label}</span>
  </button>;
}
