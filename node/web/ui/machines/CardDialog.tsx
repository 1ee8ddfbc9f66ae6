// A new network card: on a bridge, on a VLAN of a bridge, or on a network of the cluster.
import { useState } from "preact/hooks";
import { useMachines } from "../api/cluster";
import type { Command, Machine } from "../api/types";
import { linkOptions, networkOptions, type Networks, useNetworks } from "../commands/choices";
import { CommandDialog } from "../commands/CommandDialog";
import { Field, Fields, type Option, parametersNamed } from "../commands/fields";
import { Picker } from "../commands/pickers";
import { argsOf, isComplete, type Values } from "../commands/values";
import { compareText } from "../shared/format";
import { isContainer } from "./guests";

const NETWORK = "network:"; // No bridge has a colon in its name.
const PRIVATE_BRIDGE = /^(docker|podman|cni|fwbr|virbr|lxcbr|br-[0-9a-f]{12})/; // Other programs make these.

/** The place that most guests use, or else that most hosts have. */
function usualPlace({ bridges, networks }: Networks, machines: Machine[], host?: string): string {
  const users = (bridge: string) => machines.filter((machine) => machine.bridges.includes(bridge)).length;
  const places = [...Object.entries(bridges).map(([bridge, nodes]) => ({ value: bridge, bridge, nodes })),
    ...networks.map(({ name, bridge, nodes }) => ({ value: NETWORK + name, bridge, nodes }))];
  const rank = (value: string) => PRIVATE_BRIDGE.test(value) ? 2 : Number(value.startsWith(NETWORK));
  return places.filter(({ nodes }) => host ? nodes.includes(host) : nodes.length > 0).sort((a, b) =>
    users(b.bridge) - users(a.bridge) || rank(a.value) - rank(b.value) || b.nodes.length - a.nodes.length ||
    compareText(a.value, b.value))[0]?.value ?? "";
}

/** `hosts` are those that report the chosen place. `known` is false until there is a default or a choice. */
export function useCard(blank: string, host?: string) {
  const { data, error } = useNetworks(), machines = useMachines().data?.vms ?? [];
  const [chosen, choose] = useState<string>();
  const value = chosen ?? (data ? usualPlace(data, machines, host) : "");
  const network = value.startsWith(NETWORK) ? value.slice(NETWORK.length) : "", bridge = network ? "" : value;
  const options = data && [...linkOptions(data.bridges).map(([name, label]): Option => [name, `Bridge ${label}`]),
    ...networkOptions(data).map(([name, label]): Option => [NETWORK + name, `Network ${label}`])];
  return {
    bridge, network, known: (chosen ?? data ?? error) !== undefined,
    hosts: network ? data?.networks.find(({ name }) => name === network)?.nodes
      : new Map(Object.entries(data?.bridges ?? {})).get(bridge),
    field: <Field label="Network card" help={options?.length === 0 && "No host reports a bridge."}>
      <Picker name="first_bridge" value={value} set={choose} choices={{ data: options, error }} blank={blank} />
    </Field>,
  };
}

export function CardDialog({ command, machine }: { command: Command; machine: Machine }) {
  const [values, setValues] = useState<Values>({}), { bridge, network, field } = useCard("Choose…", machine.node);
  const parameters = parametersNamed(command, [bridge && "vlan", isContainer(machine) ? "" : "model"]);
  return <CommandDialog command={command} title={`Add a network card to ${machine.name}`} verb="Add"
    args={{ name: machine.name, ...bridge && { bridge }, ...network && { network }, ...argsOf(parameters, values) }}
    ready={Boolean(bridge || network) && isComplete(parameters, values)}>
    {field}
    <Fields command={command} parameters={parameters} values={values} setValues={setValues} />
  </CommandDialog>;
}
