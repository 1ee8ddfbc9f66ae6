import { MACHINE_EVENTS } from "../api/cluster";
import { url } from "../api/request";
import { useResource } from "../api/resources";
import type { Machine, Operation } from "../api/types";
import { Console, defaultConsole } from "../console/Console";
import { Shell } from "../console/Shell";
import { OperationTable, useRecentOperations } from "../operations/OperationTable";
import { Badge, Card, Empty, NodeLink, Note, Page, Tabs } from "../shared/parts";
import { Await } from "../shared/Problem";
import { MachineButtons } from "./actions";
import { Backups } from "./Backups";
import { type Guest, MachineState, mainRow, useGuests } from "./guests";
import { Hardware, Options } from "./Hardware";
import { KeptStates, Snapshots } from "./KeptStates";
import { Busy } from "./MachinesPage";
import { Summary } from "./Summary";

const TABS = {
  summary: "Summary", console: "Console", serial: "Serial console", shell: "Shell", hardware: "Hardware",
  options: "Options", snapshots: "Snapshots", backups: "Backups", history: "Task history",
};

function MachineHistory({ name, uuid }: { name: string; uuid: string }) {
  // Workflows and the entries of version 0.2.0 have only names.
  const about = ({ guests, noun, subject, arguments: given }: Operation) => guests?.length ? guests.includes(uuid)
    : noun === "vm" && ([given.name, given.new, given.more].flat().includes(name) || subject.startsWith(`${name} `));
  return <Await loaded={useRecentOperations(1000)}>{(operations) =>
    <Card><OperationTable name={`history of ${name}`} rows={operations.filter(about)} /></Card>}</Await>;
}

/** The tabs that need an answer from the machine's host. */
function Details({ guest, tab }: { guest: Guest; tab: string }) {
  const loaded = useResource<{ vms: Machine[] }>(url`/v1/vms/${guest.name}`, { on: MACHINE_EVENTS });
  const details = mainRow(loaded.data?.vms, guest.name), Tab = tab === "hardware" ? Hardware : Options;
  if (tab !== "hardware" && tab !== "options") return <Summary guest={guest} details={details} />;
  return <Await loaded={loaded}>{() => <Tab machine={details ?? guest} />}</Await>;
}

function Shown({ guest, tab }: { guest: Guest; tab: string }) {
  const screen = defaultConsole(guest) === "vnc";
  const tabs = Object.fromEntries(Object.entries(TABS).filter(([key]) => key !== (screen ? "shell" : "console")));
  const kind = tab === "serial" || !screen ? "serial" : "vnc";
  return <Page title={guest.name} actions={<MachineButtons guest={guest} />} beside={<span class="badges">
    {!screen && <Badge>{guest.kind}</Badge>}
    <MachineState guest={guest} /><span class="muted">on <NodeLink name={guest.node} /></span><Busy machine={guest} />
  </span>}>
    <Tabs base={["machines", guest.name]} tabs={tabs} current={tab} />
    {guest.stale && <Note tone="warn">{guest.node} does not report. This is the machine's last known state.</Note>}
    {!guest.managed && <Note tone="idle">essaim does not manage this machine. Choose More, then Adopt.</Note>}
    {tab === "console" || tab === "serial" ? <Console key={kind} guest={guest} kind={kind} />
      : tab === "shell" && !screen ? <Shell key={guest.name} guest={guest} />
        : tab === "history" ? <MachineHistory name={guest.name} uuid={guest.uuid} />
        : tab === "snapshots" ? guest.managed && <><Snapshots guest={guest} /><KeptStates guest={guest} /></>
        : tab === "backups" ? <><Backups guest={guest} />{guest.managed && <KeptStates guest={guest} />}</>
        : <Details guest={guest} tab={tab} />}
  </Page>;
}

export function MachinePage({ name, tab = "summary" }: { name: string; tab?: string }) {
  return <Await loaded={useGuests()}>{(guests) => {
    const guest = mainRow(guests, name);
    return guest ? <Shown guest={guest} tab={tab} />
      : <Page title={name}><Empty>No machine has this name. <a href="#/machines">Show all machines</a></Empty></Page>;
  }}</Await>;
}
