// The tabs Hardware and Options.
import type { ComponentChildren } from "preact";
import { useStorages, useVolumes } from "../api/cluster";
import type { Hardware as Devices, Machine } from "../api/types";
import { useCommand, useWhyNot } from "../commands/run";
import { Action } from "../commands/Action";
import { useNetworks } from "../commands/choices";
import { labelOf, NO_CD, type Values, withGaps } from "../commands/values";
import { commaList, size, sizeWord } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badge, Badges, Card, Fact, Facts, Note } from "../shared/parts";
import { diskVolume, fileTitle, volumeTitle } from "../storage/storages";
import { CardDialog } from "./CardDialog";
import { cdDrives, isContainer } from "./guests";

const HOST_DEVICES = { mount: "Host folder", device: "Host device", pci: "PCI device", usb: "USB device" };

const yesNo = (truth: boolean) => truth ? "yes" : "no";

function Edit({ machine, title, current, label = "Edit" }: {
  machine: Machine; title: string; current: Values; label?: string;
}) {
  return <Action command="vm set" label={label} look="plain" title={`${title} of ${machine.name}`} verb="Save"
    args={{ name: machine.name }} fields={Object.keys(current)} current={current}
    unless={!machine.managed && "Adopt the machine first."} />;
}

function Detach({ machine, device }: { machine: Machine; device: string }) {
  return <Action command="vm detach" label="Detach" look="plain" danger title={`Detach ${device} from ${machine.name}`}
    args={{ name: machine.name, device }} />;
}

function Pending({ machine, device }: { machine: Machine; device: string }) {
  const pending = machine.hardware?.pending.find((change) => change.device === device);
  return pending ? <> <Badge tone="warn">{pending.change} pending</Badge></> : null;
}

function Drive({ machine, disk }: { machine: Machine; disk: Machine["disks"][number] }) {
  const { name, hardware } = machine, { target, removable } = disk;
  const volumes = useVolumes().data?.recorded, volume = diskVolume(volumes, machine, disk);
  const notAdmin = useWhyNot("admin", true) ?? undefined, storages = useStorages().data?.declared;
  const isos = withGaps(cdDrives(machine).map((drive) => {
    const image = diskVolume(volumes, machine, drive);
    return image ? volumeTitle(image) : fileTitle(storages, machine.node, drive.source);
  }), NO_CD);
  const actions = removable ? <>
    <Edit machine={machine} title="CD images" label="Change" current={{ iso: isos.join("\n") }} />
    <Action command="vm set" label="Eject all" look="plain" title={`Eject the CDs of ${name}`} verb="Eject"
      args={{ name, iso: [NO_CD] }} fields={[]} unless={isos.length === 0 && "The drives are empty."} />
  </> : <>
    {volume && <Action command="volume extend" label="Resize" look="plain" title={`Extend ${volumeTitle(volume)}`}
      args={{ volume: volumeTitle(volume), node: volume.node || undefined }} fields={["size"]}
      current={{ size: sizeWord(volume.size) }} />}
    <Action command="vm migrate" label="Move" look="plain" title={`Move disks of ${name} to another storage`}
      verb="Move" args={{ name }} fields={["storage", isContainer(machine) ? "" : "format", "limit_rate"]}
      initial={{ storage: `${target}=` }} machines={[machine]} unless={notAdmin} />
    {!isContainer(machine) && <Detach machine={machine} device={target} />}
  </>;
  return <Fact name={`${removable ? "CD drive" : "Disk"} ${target}`} actions={actions}>
    {volume ? volumeTitle(volume) : disk.source || "empty"}
    <span class="muted">{[volume && size(volume.size), hardware?.buses[target]].map((t) => t && `, ${t}`)}</span>
    <Pending machine={machine} device={target} />
  </Fact>;
}

function NetworkCard({ machine, card }: { machine: Machine; card: Devices["cards"][number] }) {
  const { source, vlan } = card;
  const network = useNetworks().data?.networks.find((one) => one.uplink === source && one.vlan === vlan);
  return <Fact name="Network card" actions={<Detach machine={machine} device={card.mac} />}>
    {network ? `network ${network.name}` : `${card.type} ${source}`}{vlan > 0 && `, VLAN ${vlan}`}
    <span class="muted">, {card.name ?? card.model}, {card.mac}</span>
    <Pending machine={machine} device={card.mac} />
  </Fact>;
}

function mountText(value: string): string {
  const [host, guest, mode] = value.split(":");
  return `${host} at ${guest}${mode === "ro" ? ", read-only" : ""}`;
}

/** A device that has left the definition stays in the running guest until its detach is no longer pending. */
function HostDevices({ machine }: { machine: Machine }) {
  const { host_devices: devices = [], pending = [], cards = [] } = machine.hardware ?? {};
  const shown = [...devices.map(({ id }) => id), ...cards.map(({ mac }) => mac), ...machine.disks.map((d) => d.target)];
  return <>
    {devices.map(({ kind, value, id }) =>
      <Fact key={id} name={HOST_DEVICES[kind]} actions={<Detach machine={machine} device={id} />}>
        {kind === "mount" ? mountText(value) : value}<Pending machine={machine} device={id} />
      </Fact>)}
    {pending.filter(({ device, change }) => change === "detach" && !shown.includes(device)).map(({ device }) =>
      <Fact key={device} name="Removed device">{device}<Pending machine={machine} device={device} /></Fact>)}
  </>;
}

export function Hardware({ machine }: { machine: Machine }) {
  const { name, hardware } = machine, next = machine.defined ?? machine, args = { name };
  const container = isContainer(machine);
  const unreported = Object.entries(hardware?.buses ?? {})
    .filter(([target]) => !machine.disks.some((disk) => disk.target === target));
  const later = (text: string) => <> <Badge tone="warn">{text} from the next start</Badge></>;
  return <>
    {!hardware && <Note tone="warn">{machine.node} has not answered, so some devices are not shown.</Note>}
    <Card title="Hardware" actions={<Menu label="Add" icon="plus" text>
      {!container && <>
        <Action command="vm attach" label="New disk…" title={`Add a disk to ${name}`} args={args} verb="Add"
          fields={["disk", "bus"]} current={{}} />
        <Action command="vm attach" label="Existing volume…" title={`Add a volume to ${name}`} args={args} verb="Add"
          fields={["volume", "bus"]} current={{}} />
      </>}
      <Action command="vm attach" label="Network card…"
        dialog={(command) => <CardDialog command={command} machine={machine} />} />
      {(container ? ["mount", "device"] as const : ["pci", "usb"] as const).map((kind) =>
        <Action key={kind} command="vm attach" label={`${HOST_DEVICES[kind]}…`} args={args} verb="Add"
          title={`${HOST_DEVICES[kind]} for ${name}`} fields={[kind]} current={{}} />)}
      {!container && !machine.disks.some((disk) => disk.removable) &&
        <Edit machine={machine} title="CD images" label="CD drive…" current={{ iso: "" }} />}
    </Menu>}>
      <Facts>
        <Fact name="Memory"
          actions={<Edit machine={machine} title="Memory" current={{ memory: sizeWord(next.memory) }} />}>
          {size(machine.memory)}{next.memory !== machine.memory && later(size(next.memory))}
        </Fact>
        <Fact name="Processors" actions={<Edit machine={machine} title="Processors"
          current={{ cpus: String(next.cpus), ...!container && { cpu_model: hardware?.cpu_model ?? "" } }} />}>
          {machine.cpus}{hardware?.cpu_model && <span class="muted">, {hardware.cpu_model}</span>}
          {next.cpus !== machine.cpus && later(String(next.cpus))}
        </Fact>
        {machine.disks.map((disk) => <Drive key={disk.target} machine={machine} disk={disk} />)}
        {unreported.map(([target, bus]) => <Fact key={target} name={`Drive ${target}`}>
          <span class="muted">{bus}, not yet in its host's report</span><Pending machine={machine} device={target} />
        </Fact>)}
        {hardware?.cards.map((card) => <NetworkCard key={card.mac} machine={machine} card={card} />)}
        <HostDevices machine={machine} />
        {!container && <Fact name="Buses and models"
          actions={<Edit machine={machine} title="Buses and models" current={{ disk_bus: "", card_model: "" }} />}>
          {[...new Set([...Object.values(hardware?.buses ?? {}), ...hardware?.cards.map(({ model }) => model) ?? []])]
            .join(", ")}
        </Fact>}
      </Facts>
    </Card>
  </>;
}

const OWN_ROWS = ["boot", "cpu_model", "localtime", "description"];

/** Each further option of `vm set` whose value the host reports. */
function OtherOptions({ machine }: { machine: Machine }) {
  const reported: Record<string, unknown> = { ...machine.hardware };
  return <>{useCommand("vm set")?.parameters.map((parameter) => {
    const { key } = parameter, title = labelOf(parameter), value = reported[key];
    const text = typeof value === "boolean" ? yesNo(value) : value;
    return typeof text === "string" && !OWN_ROWS.includes(key) &&
      <Fact key={key} name={title} actions={<Edit machine={machine} title={title} current={{ [key]: text }} />}>
        {text}
      </Fact>;
  })}</>;
}

export function Options({ machine }: { machine: Machine }) {
  const { hardware } = machine, nodes = machine.nodes?.join(",") || "any", boot = hardware?.boot.join(",") ?? "";
  const setting = (title: string, current: Values, text: ComponentChildren) =>
    <Fact name={title} actions={<Edit machine={machine} title={title} current={current} />}>{text}</Fact>;
  return <Card title="Options">
    <Facts>
      {setting("High availability", { ha: machine.ha === "no" ? "no" : "restart" },
        machine.ha === "no" ? "off" : "restart on another node if its host fails")}
      {machine.failover && setting("Fail-over", { failover: machine.failover },
        machine.failover + (machine.failover === machine.failover_in_effect ? "" : ", not in effect"))}
      {setting("Template", { template: yesNo(machine.template ?? false) }, yesNo(machine.template ?? false))}
      {setting("Start at boot", { autostart: yesNo(machine.autostart), order: String(machine.order || "none") },
        yesNo(machine.autostart) + (machine.order ? `, order ${machine.order}` : ""))}
      {setting("Allowed nodes", { nodes }, nodes)}
      {setting("Keep apart", { apart: machine.apart || "none" }, machine.apart)}
      {!isContainer(machine) && <>
        {setting("Boot order", { boot }, hardware && (boot || "libvirt's default"))}
        {setting("Clock", { localtime: hardware ? yesNo(hardware.localtime) : "" },
          hardware && (hardware.localtime ? "local time" : "UTC"))}
      </>}
      <OtherOptions machine={machine} />
      {setting("Tags", { tags: machine.tags }, machine.tags && <Badges texts={commaList(machine.tags)} />)}
      <Fact name="UUID"><code>{machine.uuid}</code></Fact>
    </Facts>
  </Card>;
}
