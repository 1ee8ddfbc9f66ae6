// The generated part of a form: an input for each parameter, according to its type.
import { useContext } from "preact/hooks";
import type { Args, Command, Parameter } from "../api/types";
import { capital, durationWord, NONE } from "../shared/format";
import { type Choices, fixedChoices, hasChoices, type Subject, useChoices } from "./choices";
import { KeyValue, Mapping, Mount, NewDisk, NewVolume, Retention, Size, Weekdays } from "./compounds";
import { type Imported, useDryRun } from "./dryRun";
import {
  Checkbox, Choice, DialogRequest, Field, type FieldsProps, type Input, type Option, TextArea, TextInput,
} from "./fields";
import { NEED_A_REPOSITORY } from "./missing";
import { Checkboxes, Picker, Rows } from "./pickers";
import { useCommand } from "./run";
import { errorOf, labelOf, NO_CD } from "./values";

interface Props { command: Command; parameter: Parameter; subject: Subject; imported?: Imported; input: Input }

/** The table's help for these types explains a syntax that the form hides. */
const HELP: Record<string, string> = {
  new_disk: "", key_value: "", weekdays: "", boot_device: "", bus_map: "", model_map: "", rate: "", mount: "",
  pci: "", usb: "", allowed_nodes: "", unused_volume: "",
  device: "A device node of the host, or a folder of them. Every container already has /dev/net/tun and /dev/fuse.",
  iso: "One for each CD drive, in order",
  storage_map: "The storage that the disks are copied to",
  bridge_map: "By default, a card keeps the name of its bridge",
  network_map: "A network of the cluster, instead of a bridge",
  node_map: "The node to keep, for each volume that both sides changed",
  retention: "How many backups of each guest to keep. Older ones are deleted. Without a number, all stay.",
};
const HELP_BY_KEY: Record<string, string> = {
  location: "A folder that every host has mounted, sftp:user@host:path or s3:https://host/bucket",
  file: "A path on the node: a Proxmox configuration, a vzdump archive, a VMX, OVF or OVA file, or a disk image",
  vlan: "The tag, from 1 to 4094", every_ms: "",
};
/** The types of a mapping's two sides, and the label of the empty source. */
const MAPPINGS: Record<string, [source: string, target: string, all: string]> = {
  storage_map: ["guest_disk", "storage", "All disks"], bus_map: ["guest_disk", "bus", "All disks"],
  bridge_map: ["guest_card", "bridge", "All cards"], network_map: ["guest_card", "network", "All cards"],
  model_map: ["guest_card", "model", "All cards"], node_map: ["logical_volume", "node", "Volume…"],
};

function MappingInput({ command, parameter, subject, imported, input }: Props) {
  const [source = "", target = "", all = ""] = MAPPINGS[parameter.value_type] ?? [];
  const words = useCommand("vm attach")?.parameters.find(({ key }) => key === target)?.choices;
  const changesHost = Boolean(useContext(DialogRequest)?.args.to); // Shared disks then stay where they are.
  let sources = useChoices(source, subject), targets = useChoices(target);
  if (command.name === "vm import") {
    const devices = (source === "guest_disk" ? imported?.disks : imported?.network_cards) ?? [];
    // A disk outside of Proxmox's storages is read only if the request names its path.
    const nameOf = (device: string, path = "") => imported?.format === "proxmox" && path[0] === "/" ? path : device;
    sources = { data: devices.map((one) =>
      [nameOf(one.device, one.source), `${one.device} (${one.bridge ?? one.source})`]) };
    if (targets.data && target !== "network") targets = { ...targets, data: [...targets.data, ["none", "Leave out"]] };
  }
  return <Mapping {...input} sources={sources} targets={words ? fixedChoices(words) : targets}
    all={changesHost ? "Local disks" : all} />;
}

const isCommaList = ({ kind, word }: Parameter) => kind === "list" || Boolean(word?.startsWith("A,B"));
const isSet = (parameter: Parameter) =>
  isCommaList(parameter) && hasChoices(parameter.value_type) && parameter.value_type !== "boot_device";

function everyOf({ value_type, word }: Parameter): Option | undefined {
  return value_type === "allowed_nodes" ? ["any", "Any"] : word?.endsWith("|all") ? ["all", "All"] : undefined;
}

function blankOf(command: Command, { key }: Parameter, { data }: Choices): string | undefined {
  if (key !== "repository" || !NEED_A_REPOSITORY.includes(command.name) || !data?.[0]) return undefined;
  return data.length === 1 ? `${data[0][1]} (default)` : "Choose…";
}

function ListedInput({ command, parameter, subject, input }: Props) {
  const choices = useChoices(parameter.value_type, subject);
  return isSet(parameter) ? <Checkboxes {...input} choices={choices} every={everyOf(parameter)} />
    : <Picker {...input} choices={choices} blank={blankOf(command, parameter, choices)} />;
}

function defaultOf({ default: value, kind }: Parameter): string | undefined {
  return value == null ? undefined : kind === "duration" ? durationWord(Number(value)) : String(value);
}

function PlainInput({ parameter, input }: Props) {
  const fallback = defaultOf(parameter);
  if (parameter.type === "flag") return <Checkbox {...input} />;
  if (parameter.kind === "word") return <Checkbox {...input} on={parameter.option ?? ""} />;
  if (parameter.secret) return <TextInput {...input} type="password" autocomplete="new-password" />;
  if (parameter.choices?.length) {
    return <Choice {...input} options={parameter.choices} blank={fallback ? `${fallback} (default)` : NONE} />;
  }
  if (parameter.type.startsWith("object")) return <TextArea {...input} rows={4} placeholder="JSON" />;
  const example = parameter.word === "DURATION" ? "such as 30m, 12h or 7d"
    : parameter.key.endsWith("_ms") ? "milliseconds" : isCommaList(parameter) ? "separated by commas" : undefined;
  return <TextInput {...input} placeholder={fallback ?? example} />;
}

function SingleInput(props: Props) {
  const { parameter, input } = props, type = parameter.value_type;
  switch (type) {
  case "long_text": return <TextArea {...input} rows={4} />;
  case "size": return <Size {...input} placeholder={defaultOf(parameter)} />;
  case "rate": return <Size {...input} rate placeholder="No limit" />;
  case "new_disk": return <NewDisk {...input} />;
  case "new_volume": return <NewVolume {...input} />;
  case "key_value": return <KeyValue {...input} optional={!props.command.writes} />;
  case "mount": return <Mount {...input} />;
  case "retention": return <Retention {...input} />;
  case "weekdays": return <Weekdays {...input} />;
  }
  if (type in MAPPINGS) return <MappingInput {...props} />;
  if (hasChoices(type)) return <ListedInput {...props} />;
  if (type !== "plain") console.error(`The type ${type} has no input.`);
  return <PlainInput {...props} />;
}

/** Undefined unless the parameter has a row for each item. */
function separatorOf(parameter: Parameter): string | undefined {
  if (!isCommaList(parameter)) return parameter.type === "texts" ? "\n" : undefined;
  return parameter.value_type === "plain" || isSet(parameter) ? undefined : ",";
}

/** Options are called by their labels. A text that begins with a value keeps that value's case. */
function helpOf(command: Command, { key, help, choices, value_type }: Parameter): string {
  const text = (HELP[value_type] ?? HELP_BY_KEY[key] ?? help ?? "").replace(/; (can|may) be repeated/, "")
    .replace(/--([\w-]+)/g, (whole, name) => {
      const other = command.parameters.find(({ option }) => option === name);
      return other ? `“${labelOf(other)}”` : whole;
    });
  const first = text.split(" ")[0] ?? "";
  return /[,:]$/.test(first) || choices?.includes(first) ? text : capital(text);
}

function subjectOf(command: Command, known: Args): Subject {
  const valueOf = (type: string) => known[command.parameters.find(({ key, value_type }) =>
    value_type === type && (key === "name" || key === "node"))?.key ?? ""] as string | undefined;
  return { guest: valueOf("guest"), node: command.verb === "create" ? undefined : valueOf("node") };
}

export function ParameterFields({ command, parameters, values, setValues }: FieldsProps) {
  const request = useContext(DialogRequest);
  const known: Args = { ...request?.command === command && request.args, ...values };
  const inspection = command.name === "vm import" && known.file
    ? { file: known.file, node: known.node || undefined, inspect: true } : null;
  const shared = { command, subject: subjectOf(command, known), imported: useDryRun(command, inspection)?.guest };
  return <>{parameters.map((parameter) => {
    const { key, required } = parameter, label = labelOf(parameter), separator = separatorOf(parameter);
    const group = separator !== undefined || parameter.value_type !== "plain";
    const input = { name: key, value: values[key] ?? "", required, "aria-label": group ? label : undefined,
      set: (text: string) => setValues({ ...values, [key]: text }) };
    const gap = command.name === "vm set" && key === "iso" ? NO_CD : undefined;
    const single = (one: Input) => <SingleInput {...shared} parameter={parameter} input={one} />;
    return <Field key={`${command.name} ${key}`} label={label} group={group} help={helpOf(command, parameter)}
      error={errorOf(parameter, input.value)}>
      {separator ? <Rows {...input} separator={separator} gap={gap} row={single} /> : single(input)}
    </Field>;
  })}</>;
}
