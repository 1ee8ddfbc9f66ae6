import { useResource } from "../api/resources";
import { Action } from "../commands/Action";
import { useGuests } from "../machines/guests";
import { compareText, count } from "../shared/format";
import { Card, MachineLinks, Page, State } from "../shared/parts";
import { Await } from "../shared/Problem";
import { Table } from "../shared/Table";

interface Network {
  name: string; uplink: string; vlan: number; bridge: string; nodes: string[]; unavailable_on: string[];
  guests: string[];
}

function Hosts({ network: { nodes, unavailable_on } }: { network: Network }) {
  return unavailable_on.length === 0 ? <State tone="good">{count(nodes.length, "host")}</State>
    : <State tone={nodes.length > 0 ? "warn" : "bad"}>no usable uplink on {unavailable_on.join(", ")}</State>;
}

function OtherBridges({ networks }: { networks: Network[] }) {
  const guests = useGuests().data ?? [];
  const bridges = [...new Set(guests.flatMap((guest) => guest.bridges))].sort(compareText)
    .filter((bridge) => !networks.some((network) => network.bridge === bridge));
  return bridges.length === 0 ? null : <Card title="Other bridges that machines use">
    <Table name="bridges" rows={bridges} keyOf={String} empty="" columns={[
      { title: "Bridge", cell: (bridge) => <span class="name">{bridge}</span> },
      { title: "Machines", style: "wrap", cell: (bridge) =>
        <MachineLinks names={guests.filter((guest) => guest.bridges.includes(bridge)).map(({ name }) => name)} /> },
    ]} />
  </Card>;
}

export function NetworksPage() {
  const loaded = useResource<{ networks: Network[] }>("/v1/networks", { on: /^(member-|operation-end)/ });
  return <Page title="Networks" actions={<Action command="network add" label="Add network" icon="plus" />}>
    <Await loaded={loaded}>{({ networks }) => <>
      <Card title="VLANs">
        <Table name="networks" rows={networks} keyOf={({ name }) => name}
          empty="There is no network yet. Add one to put machines into a VLAN on every host." columns={[
            { title: "Network", value: (row) => row.name, cell: (row) => <span class="name">{row.name}</span> },
            { title: "VLAN", value: (row) => row.vlan },
            { title: "Uplink", value: (row) => row.uplink, style: "wide" },
            { title: "Hosts", cell: (row) => <Hosts network={row} />, style: "wrap" },
            { title: "Machines", cell: (row) => <MachineLinks names={row.guests} />, style: "wide wrap" },
            { title: "", style: "end", cell: ({ name, guests }) => <Action command="network remove" label="Remove…"
              look="plain" title={`Remove ${name}`} args={{ name }}
              unless={guests.length > 0 && "Machines have cards on it."} /> },
          ]} />
      </Card>
      <OtherBridges networks={networks} />
    </>}</Await>
  </Page>;
}
