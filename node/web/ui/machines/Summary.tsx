import { MACHINE_EVENTS } from "../api/cluster";
import { url } from "../api/request";
import { useResource } from "../api/resources";
import type { History, Machine, Reason } from "../api/types";
import { Action } from "../commands/Action";
import { commaList, count, size } from "../shared/format";
import { Badges, Card, Empty, Fact, Facts, Meter, NodeLink, Note } from "../shared/parts";
import { Await, Reasons } from "../shared/Problem";
import { Graph, Graphs, rate } from "./Graph";
import { type Guest, isAlive, isAtRisk, isContainer, MachineState, Protection } from "./guests";
import { useHistory } from "./history";

function Usage({ machine, history }: { machine: Machine; history: History }) {
  const oldest = history.samples[0]?.age_ms, cpus = Math.max(machine.cpus, 1);
  if (oldest === undefined) return <Card><Empty>Graphs appear once the machine has run for a moment.</Empty></Card>;
  return <Graphs oldestMs={oldest}>{(spanMs) => {
    const shared = { history, spanMs };
    return <>
      <Graph {...shared} title="CPU" series={[["cpu_percent", "used"]]} floor={12.5 * cpus}
        format={(percent) => `${Number((percent / cpus).toFixed(1))} %`} />
      <Graph {...shared} title="Memory" series={[["memory_bytes", "on the host"]]} floor={machine.memory || 1 << 20}
        format={size} />
      <Graph {...shared} title="Disk" series={[["disk_read_bps", "read"], ["disk_write_bps", "write"]]}
        floor={1 << 16} format={rate} />
      <Graph {...shared} title="Network" series={[["network_in_bps", "in"], ["network_out_bps", "out"]]}
        floor={1 << 14} format={rate} />
    </>;
  }}</Graphs>;
}

function Obstacles({ name }: { name: string }) {
  const { reasons } = useResource<{ reasons?: Reason[] }>(url`/v1/vms/${name}/why`,
    { on: MACHINE_EVENTS, everyMs: 15_000 }).data ?? {};
  if (!reasons?.length) return null;
  return <Note tone="warn"><strong>The machine cannot start now</strong><Reasons reasons={reasons} /></Note>;
}

export function Summary({ guest, details }: { guest: Guest; details: Machine | undefined }) {
  const { name } = guest, usage = isAlive(guest) ? details?.usage : undefined, notes = details?.hardware?.description;
  const history = useHistory(guest);
  return <>
    {guest.managed && !isAlive(guest) && <Obstacles name={name} />}
    {details?.io_error && <Note tone="bad">{isContainer(details)
      ? "An error has made its root read-only. Check that its storage has room, then stop and start it."
      : "An I/O error has paused the machine: its storage is full or failed."}</Note>}
    <div class="columns">
      <Card title="Status">
        <Facts>
          <Fact name="State"><MachineState guest={guest} /></Fact>
          <Fact name="Node"><NodeLink name={guest.node} /></Fact>
          <Fact name="High availability">
            {guest.ha === "no" ? "off" : <Protection machine={guest} />}
            {guest.protected && <div class="muted">It would restart on {guest.failover_to}.</div>}
            {isAtRisk(guest) && <div class="muted">{guest.ha_reason}</div>}
          </Fact>
          <Fact name="Processors">{usage?.cpus === undefined ? guest.cpus
            : <Meter percent={100 * usage.cpus / guest.cpus}
              label={`${Math.round(100 * usage.cpus / guest.cpus)} % of ${count(guest.cpus, "CPU")}`} />}</Fact>
          <Fact name="Memory">
            {size(guest.memory)}
            {usage?.memory !== undefined && <span class="muted">, occupying {size(usage.memory)} on the host</span>}
          </Fact>
          <Fact name="Addresses">{details?.addresses?.join(", ")}</Fact>
          <Fact name="Tags">{guest.tags && <Badges texts={commaList(guest.tags)} />}</Fact>
        </Facts>
      </Card>
      <Card title="Notes" actions={<Action command="vm set" label="Edit" look="plain" title={`Notes of ${name}`}
        verb="Save" args={{ name }} fields={["description"]} current={{ description: notes ?? "" }}
        unless={notes === undefined && "Its host has not answered."} />}>
        {notes ? <p class="lines padded">{notes}</p>
          : <Empty>{notes === undefined ? "Not known." : "No notes."}</Empty>}
      </Card>
    </div>
    <Await loaded={history}>{(data) => <Usage machine={guest} history={data} />}</Await>
  </>;
}
