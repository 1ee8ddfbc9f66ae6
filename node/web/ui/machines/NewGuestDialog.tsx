import { useState } from "preact/hooks";
import type { Args, Command } from "../api/types";
import { useChoices } from "../commands/choices";
import { CommandDialog } from "../commands/CommandDialog";
import { textsOf } from "../commands/commandLine";
import { Size } from "../commands/compounds";
import { Choice, Field, Fields, parametersExcept, parametersNamed, TextInput } from "../commands/fields";
import { Picker } from "../commands/pickers";
import { useCommand } from "../commands/run";
import { argsOf, isComplete, type Values } from "../commands/values";
import { goUnlessBusy, openDialog } from "../shared/Dialog";
import { useCard } from "./CardDialog";
import { CloneDialog } from "./CloneDialog";
import { useGuests } from "./guests";
import { firstPossible, HostVerdicts, useHostsByLoad, useHostVerdicts } from "./HostVerdicts";

const CLOUD_INIT = ["image", "ssh_keys", "user_data", "ip", "gateway", "dns"];
const PLACED = ["name", "node", "cpus", "memory", "os", "firmware", "autostart", "vlan", ...CLOUD_INIT];
const CONTAINER_NETWORK = ["ip", "gateway", "dns", "bridge", "network"];
const UPLOAD = "You can upload one on the page Storage.";
const KINDS: [string, string][] = [["vm", "Virtual machine"], ["container", "Container"]];

/** Puts the first disk, CD or card before those from the further options. */
function prepend(args: Args, key: string, first: string): Args {
  return first ? { [key]: [first, ...textsOf(args[key] ?? [])] } : {};
}

interface Form { command: Command; values: Values; setValues: (values: Values) => void }

function MachineOptions(form: Form) {
  return <>
    <Fields {...form} parameters={parametersNamed(form.command, ["os", "firmware", "autostart"])} />
    <details>
      <summary>Cloud image and cloud-init</summary>
      <Fields {...form} parameters={parametersNamed(form.command, CLOUD_INIT)} />
    </details>
    <details>
      <summary>More disks, cards and devices</summary>
      <Fields {...form} parameters={parametersExcept(form.command, PLACED)} />
    </details>
  </>;
}

function ContainerOptions(form: Form) {
  return <>
    <Fields {...form} parameters={parametersNamed(form.command, ["ssh_keys", "autostart"])} />
    <details>
      <summary>Static address and more cards</summary>
      <Fields {...form} parameters={parametersNamed(form.command, CONTAINER_NETWORK)} />
    </details>
    <details>
      <summary>Other settings</summary>
      <Fields {...form}
        parameters={parametersExcept(form.command, [...PLACED, ...CONTAINER_NETWORK, "template", "disk"])} />
    </details>
  </>;
}

/** Choosing one replaces this dialog by that of a clone. */
function FromTemplate({ name }: { name: string }) {
  const clone = useCommand("vm clone");
  const templates = useGuests().data?.filter((guest) => guest.template && guest.placed === guest.node) ?? [];
  if (!clone || templates.length === 0) return null;
  const choose = (chosen: string) => {
    const machine = templates.find((guest) => guest.name === chosen);
    if (machine) openDialog(<CloneDialog command={clone} machine={machine} name={name} />);
  };
  const options = templates.map((guest): [string, string] => [guest.name, `${guest.name} on ${guest.node}`]);
  return <Field label="Clone a template">
    <Choice name="from_template" value="" set={choose} options={[["", "No, make a new guest"], ...options]} />
  </Field>;
}

export function NewGuestDialog({ command: ofMachine }: { command: Command }) {
  const [values, setValues] = useState<Values>({ cpus: "1", memory: "1024M", first_size: "20G" });
  const ofContainer = useCommand("ct create"), command = values.kind === "container" && ofContainer || ofMachine;
  const container = command === ofContainer;
  const [picked, pick] = useState<string>(), hosts = useHostsByLoad();
  const [startedAt] = useState(location.hash); // The new machine is shown unless the user has moved on.
  const storages = useChoices("storage"), isos = useChoices("iso"), templates = useChoices("template");
  const card = useCard("No network card");
  const input = (name: string, fallback = "") =>
    ({ name, value: values[name] ?? fallback, set: (value: string) => setValues({ ...values, [name]: value }) });
  const storage = input("first_storage", storages.data?.[0]?.[0]), form = { command, values, setValues };

  const parameters = parametersExcept(command, ["node", container ? "disk" : "", card.bridge ? "" : "vlan"]);
  const given = argsOf(parameters, values);
  const disk = values.first_size && storage.value ? `${values.first_size}@${storage.value}` : "";
  const media = container ? { disk }
    : { ...prepend(given, "disk", disk), ...prepend(given, "iso", values.first_iso ?? "") };
  const cards = { ...prepend(given, "bridge", card.bridge), ...prepend(given, "network", card.network) };
  const args = { ...given, ...media, ...cards }, name = values.name ?? "";
  const complete = isComplete(parameters, values) && card.known && (!container || Boolean(disk));
  const verdicts = useHostVerdicts(command, complete ? args : null, "node", hosts);
  const connected = hosts.filter((host) => card.hosts?.includes(host));
  const node = picked ?? firstPossible([...connected, ...hosts], verdicts);

  return <CommandDialog command={command} args={{ ...args, node }} ready={complete && node !== undefined} check={false}
    title={container ? "Create container" : "Create machine"} wide
    then={() => location.hash === startedAt && goUnlessBusy("machines", name)}>
    <div class="columns">
      <div class="stack">
        <Field label="Name"><TextInput {...input("name")} required /></Field>
        <FromTemplate name={name} />
        {ofContainer && <Field label="Kind"><Choice {...input("kind", "vm")} options={KINDS} /></Field>}
        {container
          ? <Field key="template" label="Template" help={templates.data?.length === 0 && UPLOAD}>
            <Picker {...input("template")} choices={templates} required />
          </Field>
          : <Field key="iso" label="CD image" help={isos.data?.length === 0 && UPLOAD}>
            <Picker {...input("first_iso")} choices={isos} blank="No CD" />
          </Field>}
        <Field label="Processors"><TextInput {...input("cpus")} /></Field>
        <Field label="Memory"><Size {...input("memory")} /></Field>
        <Field label="Disk" help={storages.data?.length === 0 && "Add a storage first, on the page Storage."}>
          <div class="pair">
            <Size {...input("first_size")} />
            <Picker {...storage} choices={storages} aria-label="Storage" required={container}
              blank={container ? undefined : "No new disk"} />
          </div>
        </Field>
        {card.field}
        {card.bridge && <Fields {...form} parameters={parametersNamed(command, ["vlan"])} />}
        {container ? <ContainerOptions {...form} /> : <MachineOptions {...form} />}
      </div>
      <HostVerdicts legend="Node" hosts={hosts} verdicts={verdicts} chosen={node} choose={pick}
        waiting={!complete && (name ? "complete the form" : "enter a name")} />
    </div>
  </CommandDialog>;
}
