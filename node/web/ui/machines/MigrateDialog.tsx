import { useState } from "preact/hooks";
import type { Command, Machine } from "../api/types";
import { useWhyNot } from "../commands/run";
import { CommandDialog } from "../commands/CommandDialog";
import { Fields, parametersExcept } from "../commands/fields";
import { argsOf, isComplete, type Values } from "../commands/values";
import { count } from "../shared/format";
import { isAlive, isContainer } from "./guests";
import { firstPossible, HostVerdicts, useHostsByLoad, useHostVerdicts } from "./HostVerdicts";

/** `command` is "vm migrate" for one machine, or "vm many". */
export function MigrateDialog({ command, machines }: { command: Command; machines: Machine[] }) {
  const [values, setValues] = useState<Values>({}), [picked, pick] = useState<string>();
  const names = [...new Set(machines.map(({ name }) => name))], bulk = command.name === "vm many";
  const hosts = useHostsByLoad().filter((host) => machines.some(({ node }) => node !== host));
  const withheld = useWhyNot("admin", true) ? ["storage", "format"] : [];
  const options = parametersExcept(command, ["name", "to", "action", "names", "tag", ...withheld]);
  const args = { ...bulk ? { action: "migrate", names } : { name: names[0] }, ...argsOf(options, values) };
  const complete = isComplete(options, values);
  const verdicts = useHostVerdicts(command, complete ? args : null, "to", hosts);
  const to = picked ?? firstPossible(hosts, verdicts);
  const running = machines.filter(isAlive), live = !running.every(isContainer) && !values.shutdown;
  return <CommandDialog command={command} args={{ ...args, to }} check={false} verb="Migrate"
    ready={to !== undefined && complete}
    title={`Migrate ${bulk ? count(names.length, "machine") : names[0]}`}>
    <p class="muted">
      {bulk ? "The machines move one after the other." : `It is ${machines[0]?.state} on ${machines[0]?.node}.`}
      {live && " A running virtual machine keeps running while it moves."}
      {running.some(isContainer) && " A running container is shut down, and started again on the target."}
      {hosts.length === 0 && " The cluster has no other host."}
    </p>
    <HostVerdicts legend="Target node" hosts={hosts} verdicts={verdicts} chosen={to} choose={pick}
      waiting={!complete && "complete the form"} />
    <details>
      <summary>Storage, rate limit and offline migration</summary>
      <Fields command={command} parameters={options} values={values} setValues={setValues} />
    </details>
  </CommandDialog>;
}
