import { url } from "../api/request";
import { useResource } from "../api/resources";
import { useWhyNot } from "../commands/run";
import { matches, NONE } from "../shared/format";
import { Card, Empty, MachineLinks, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { Table, useFilter } from "../shared/Table";

interface Device {
  kind: "device" | "pci" | "usb"; value: string; usable: boolean; guests: string[];
  model?: string; name?: string; driver?: string; iommu_group?: string; reason?: string;
}

const KINDS = { device: "Device node", pci: "PCI", usb: "USB" };

function Use({ device: { guests, usable, reason } }: { device: Device }) {
  if (guests.length > 0) return <MachineLinks names={guests} />;
  return usable ? <State tone="good">free</State> : <span class="muted">{reason}</span>;
}

export function Devices({ node }: { node: string }) {
  const denied = useWhyNot("admin", false), name = `devices of ${node}`, [query, filter] = useFilter(name);
  const loaded = useResource<{ devices: Device[] }>(denied ? "" : url`/v1/members/${node}/devices`,
    { on: /^operation-end vm/, everyMs: 30_000 });
  if (denied) return <Card><Empty>{denied}</Empty></Card>;
  return <Card title="Devices for guests" actions={filter}><Await loaded={loaded}>{({ devices }) =>
    <Table name={name} rows={devices.filter((row) => matches(Object.values(row).join(" "), query))}
      keyOf={(row) => devices.indexOf(row)} empty="The host has no devices for guests." columns={[
        { title: "Device", value: (row) => row.value, cell: (row) => <code>{row.value}</code> },
        { title: "Kind", value: (row) => KINDS[row.kind], style: "wide" },
        { title: "Name", value: (row) => row.name || row.model || NONE, style: "wrap" },
        { title: "Driver", value: (row) => row.driver || NONE, style: "wide" },
        { title: "IOMMU group", value: (row) => row.iommu_group || NONE, style: "wide" },
        { title: "Use", cell: (row) => <Use device={row} />, style: "wrap" },
      ]} />}
  </Await></Card>;
}
