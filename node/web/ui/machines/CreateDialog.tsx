import { useState } from "preact/hooks";
import { useMachines, useStorages, useVolumes } from "../api/cluster";
import type { Args, Command } from "../api/types";
import { CommandDialog } from "../commands/CommandDialog";
import { textsOf } from "../commands/commandLine";
import { Choice, Field, Fields, parametersExcept, parametersNamed, TextInput } from "../commands/fields";
import { argsOf, isComplete, type Values } from "../commands/values";
import { goUnlessBusy } from "../shared/Dialog";
import { storageChoices } from "../storage/storages";
import { firstPossible, HostVerdicts, useHostsByLoad, useHostVerdicts } from "./HostVerdicts";

const CLOUD_INIT = ["image", "ssh_keys", "user_data", "ip", "gateway", "dns"];
const PLACED = ["name", "node", "cpus", "memory", "firmware", "autostart", ...CLOUD_INIT];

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

export function CreateDialog({ command }: { command: Command }) {
  const [values, setValues] = useState<Values>({ cpus: "1", memory: "1G", first_size: "20G" });
  const [picked, pick] = useState<string>(), hosts = useHostsByLoad();
  const [startedAt] = useState(location.hash); // The new machine is shown unless the user has moved on.
  const storages = storageChoices(useStorages().data), volumes = useVolumes().data?.recorded ?? [];
  const bridges = [...new Set(useMachines().data?.vms.flatMap((vm) => vm.bridges))];
  const isos = [...new Set(volumes.map(({ storage, name }) => `${storage}/${name}`))].filter((v) => /\.iso$/i.test(v));
  const input = (name: string, fallback = "") =>
    ({ name, value: values[name] ?? fallback, set: (value: string) => setValues({ ...values, [name]: value }) });
  const storage = input("first_storage", storages[0]?.[0]), form = { command, values, setValues };

  const parameters = parametersExcept(command, ["node"]);
  const memory = withUnit(values.memory, MIB_FROM), diskSize = withUnit(values.first_size);
  const given = argsOf(parameters, { ...values, memory: memory.word });
  const disk = diskSize.word && storage.value && `${diskSize.word}@${storage.value}`;
  const args = { ...given, ...prepend(given, "disk", disk), ...prepend(given, "iso", values.first_iso ?? ""),
    ...prepend(given, "bridge", values.first_bridge ?? "") };
  const complete = isComplete(parameters, values), name = values.name ?? "";
  const verdicts = useHostVerdicts(command, complete ? args : null, "node", hosts);
  const node = picked ?? firstPossible(hosts, verdicts);

  return <CommandDialog command={command} args={{ ...args, node }} ready={complete && node !== undefined} check={false}
    title="Create machine" wide then={() => location.hash === startedAt && goUnlessBusy("machines", name)}>
    <div class="columns">
      <div class="stack">
        <Field label="Name"><TextInput {...input("name")} required /></Field>
        <Field label="CD image" help={isos.length === 0 && "You can upload one on the page Storage."}>
          <TextInput {...input("first_iso")} suggestions={isos} placeholder="STORAGE/FILE.iso" />
        </Field>
        <Field label="Processors"><TextInput {...input("cpus")} /></Field>
        <Field label="Memory" help={memory.help}>
          <TextInput {...input("memory")} suggestions={["512M", "2G", "4G", "8G", "16G"]} />
        </Field>
        <Field label="Disk" help={storages.length === 0 ? "Add a storage first, on the page Storage." : diskSize.help}>
          <div class="pair">
            <TextInput {...input("first_size")} placeholder="no new disk" />
            <Choice {...storage} options={storages} aria-label="Storage" />
          </div>
        </Field>
        <Field label="Bridge">
          <TextInput {...input("first_bridge")} suggestions={bridges} placeholder="no network card" />
        </Field>
        <Fields {...form} parameters={parametersNamed(command, ["firmware", "autostart"])} />
        <details>
          <summary>Cloud image and cloud-init</summary>
          <Fields {...form} parameters={parametersNamed(command, CLOUD_INIT)} />
        </details>
        <details>
          <summary>More disks, cards and devices</summary>
          <Fields {...form} parameters={parametersExcept(command, PLACED)} />
        </details>
      </div>
      <HostVerdicts legend="Node" hosts={hosts} verdicts={verdicts} chosen={node} choose={pick}
        waiting={!complete && (name ? "correct the form" : "enter a name")} />
    </div>
  </CommandDialog>;
}
