import { useState } from "preact/hooks";
import type { Command, Machine } from "../api/types";
import { CommandDialog } from "../commands/CommandDialog";
import { Fields, parametersExcept, parametersNamed } from "../commands/fields";
import { argsOf, isComplete, type Values } from "../commands/values";
import { isContainer } from "./guests";

const MAIN = ["new", "storage"];

/** A clone is always made on its source's host, so there is one verdict. */
export function CloneDialog({ command, machine, snapshot, name = "" }: {
  command: Command; machine: Machine; snapshot?: string; name?: string;
}) {
  const [values, setValues] = useState<Values>({ new: name }), all = parametersExcept(command, ["name"]);
  const form = { command, values, setValues }, container = isContainer(machine);
  return <CommandDialog command={command} title={`Clone ${machine.name}`} ready={isComplete(all, values)}
    args={{ name: machine.name, ...snapshot ? { snapshot } : {}, ...argsOf(all, values) }}>
    <p class="muted">
      The clone is an independent copy on {snapshot ? "the snapshot's host" : machine.node}. You can migrate it
      afterwards.
    </p>
    <Fields {...form} parameters={parametersNamed(command, MAIN)} />
    <details>
      <summary>{container ? "Keys, address" : "Cloud-init"} and rate limit</summary>
      <Fields {...form}
        parameters={parametersExcept(command, ["name", "snapshot", ...MAIN, container ? "user_data" : ""])} />
    </details>
  </CommandDialog>;
}
