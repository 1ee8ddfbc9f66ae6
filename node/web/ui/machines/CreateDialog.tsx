import { useState } from "preact/hooks";
import { useMachines, useStorages, useVolumes } from "../api/cluster";
import type { Args, Command } from "../api/types";
import { CommandDialog } from "../commands/CommandDialog";
import { textsOf } from "../commands/commandLine";
import { Choice, Field, Fields, parametersExcept, parametersNamed, TextInput } from "../commands/fields";
import { useCommand } from "../commands/run";
import { argsOf, isComplete, type Values } from "../commands/values";
import { goUnlessBusy } from "../shared/Dialog";
import { storageChoices } from "../storage/storages";
import { firstPossible, HostVerdicts, useHostsByLoad, useHostVerdicts } from "./HostVerdicts";

const CLOUD_INIT = ["image", "ssh_keys", "user_data", "ip", "gateway", "dns"];
const PLACED = ["name", "node", "cpus", "memory", "os", "firmware", "autostart", ...CLOUD_INIT];
const UPLOAD = "You can upload one on the page Storage.";
const KINDS: [string, string][] = [["vm", "Virtual machine"], ["container", "Container"]];

const MIB_FROM = 64; // Proxmox takes memory in MiB, and few machines have less than this.

/** A number without a unit gets one, which the field's help then states. */
function withUnit(text = "", mibFrom = Infinity): { word: string; help?: string } {
  if (!/^\d+$/.test(text)) return { word: text };
  const unit = Number(text) >= mibFrom ? "M" : "G";
  return { word: text + unit, help: `Taken as ${text} ${unit}iB. Add M or G to choose the unit.` };
}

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
      <Fields {...form} parameters={parametersNamed(form.command, ["ip", "gateway", "dns", "bridge"])} />
    </details>
  </>;
}

export function CreateDialog({ command: ofMachine }: { command: Command }) {
  const [values, setValues] = useState<Values>({ cpus: "1", memory: "1G", first_size: "20G" });
  const ofContainer = useCommand("ct create"), command = values.kind === "container" && ofContainer || ofMachine;
  const container = command === ofContainer;
  const [picked, pick] = useState<string>(), hosts = useHostsByLoad();
  const [startedAt] = useState(location.hash); // The new machine is shown unless the user has moved on.
  const storages = storageChoices(useStorages().data), volumes = useVolumes().data?.recorded ?? [];
  const bridges = [...new Set(useMachines().data?.vms.flatMap((vm) => vm.bridges))];
  const files = (pattern: RegExp) =>
    [...new Set(volumes.map(({ storage, name }) => `${storage}/${name}`))].filter((title) => pattern.test(title));
  const isos = files(/\.iso$/i), templates = files(/\.(tar(\.\w+)?|t[gbx]z)$/i);
  const input = (name: string, fallback = "") =>
    ({ name, value: values[name] ?? fallback, set: (value: string) => setValues({ ...values, [name]: value }) });
  const storage = input("first_storage", storages[0]?.[0]), form = { command, values, setValues };

  const parameters = parametersExcept(command, container ? ["node", "disk"] : ["node"]);
  const memory = withUnit(values.memory, MIB_FROM), diskSize = withUnit(values.first_size);
  const given = argsOf(parameters, { ...values, memory: memory.word });
  const disk = diskSize.word && storage.value && `${diskSize.word}@${storage.value}`;
  const media = container ? { disk }
    : { ...prepend(given, "disk", disk), ...prepend(given, "iso", values.first_iso ?? "") };
  const args = { ...given, ...media, ...prepend(given, "bridge", values.first_bridge ?? "") };
  const complete = isComplete(parameters, values) && (!container || Boolean(disk)), name = values.name ?? "";
  const verdicts = useHostVerdicts(command, complete ? args : null, "node", hosts);
  const node = picked ?? firstPossible(hosts, verdicts);

  return <CommandDialog command={command} args={{ ...args, node }} ready={complete && node !== undefined} check={false}
    title={container ? "Create container" : "Create machine"} wide
    then={() => location.hash === startedAt && goUnlessBusy("machines", name)}>
    <div class="columns">
      <div class="stack">
        <Field label="Name"><TextInput {...input("name")} required /></Field>
        {ofContainer && <Field label="Kind"><Choice {...input("kind", "vm")} options={KINDS} /></Field>}
        {container
          ? <Field label="Template" help={templates.length === 0 && UPLOAD}>
            <TextInput {...input("template")} suggestions={templates} placeholder="STORAGE/FILE.tar.zst" required />
          </Field>
          : <Field label="CD image" help={isos.length === 0 && UPLOAD}>
            <TextInput {...input("first_iso")} suggestions={isos} placeholder="STORAGE/FILE.iso" />
          </Field>}
        <Field label="Processors"><TextInput {...input("cpus")} /></Field>
        <Field label="Memory" help={memory.help}>
          <TextInput {...input("memory")} suggestions={["512M", "2G", "4G", "8G", "16G"]} />
        </Field>
        <Field label="Disk" help={storages.length === 0 ? "Add a storage first, on the page Storage." : diskSize.help}>
          <div class="pair">
            <TextInput {...input("first_size")} placeholder={container ? "size" : "no new disk"} />
            <Choice {...storage} options={storages} aria-label="Storage" />
          </div>
        </Field>
        <Field label="Bridge">
          <TextInput {...input("first_bridge")} suggestions={bridges} placeholder="no network card" />
        </Field>
        {container ? <ContainerOptions {...form} /> : <MachineOptions {...form} />}
      </div>
      <HostVerdicts legend="Node" hosts={hosts} verdicts={verdicts} chosen={node} choose={pick}
        waiting={!complete && (name ? "complete the form" : "enter a name")} />
    </div>
  </CommandDialog>;
}
