// The buttons and menus of one machine.
import { Action } from "../commands/Action";
import { OtherActions } from "../commands/CommandsPage";
import { useWhyNot } from "../commands/run";
import { defaultConsole, openConsoleWindow } from "../console/Console";
import { goUnlessBusy } from "../shared/Dialog";
import { Icon, type IconName } from "../shared/Icon";
import { Menu } from "../shared/Menu";
import { route } from "../shared/route";
import { CloneDialog } from "./CloneDialog";
import { type Guest, isAlive } from "./guests";
import { useKeptStates } from "./KeptStates";
import { MigrateDialog } from "./MigrateDialog";

type Verb = "start" | "shutdown" | "reboot" | "pause" | "resume" | "reset" | "stop";

export const POWER: Record<Verb, { label: string; icon?: IconName; danger?: boolean; from: string[] }> = {
  start: { label: "Start", icon: "start", from: ["off", "crashed", "missing"] },
  shutdown: { label: "Shut down", icon: "power", from: ["running"] },
  reboot: { label: "Reboot", from: ["running"] },
  pause: { label: "Pause", from: ["running"] },
  resume: { label: "Resume", icon: "start", from: ["paused", "asleep"] },
  reset: { label: "Reset", danger: true, from: ["running", "paused"] },
  stop: { label: "Stop", danger: true, from: ["running", "paused", "stopping", "asleep", "crashed"] },
};
const PLACED = [...Object.keys(POWER), "migrate", "clone", "rename", "delete", "set", "attach", "detach",
  "snapshot", "remove-snapshot"].map((verb) => `vm ${verb}`);

const unmanaged = (guest: Guest) => !guest.managed && "Adopt the machine first.";

export function Power({ guest, verb, inMenu }: { guest: Guest; verb: Verb; inMenu?: boolean }) {
  const { label, icon, danger, from } = POWER[verb];
  const unless = unmanaged(guest) || (verb === "start" && guest.template && "A template cannot start. Clone it.") ||
    (!guest.stale && !from.includes(guest.state) && `The machine is ${guest.state}.`);
  return <Action command={`vm ${verb}`} label={label} icon={inMenu ? undefined : icon} verb={label} danger={danger}
    title={`${label} ${guest.name}`} args={{ name: guest.name }} fields={[]} machines={[guest]} unless={unless}
    atOnce={verb === "start" || verb === "resume"} />;
}

function Migrate({ guest, inMenu }: { guest: Guest; inMenu?: boolean }) {
  return <Action command="vm migrate" label={inMenu ? "Migrate…" : "Migrate"} icon={inMenu ? undefined : "migrate"}
    machines={[guest]} unless={unmanaged(guest)}
    dialog={(command) => <MigrateDialog command={command} machines={[guest]} />} />;
}

function OpenConsole({ guest, inMenu }: { guest: Guest; inMenu?: boolean }) {
  const why = useWhyNot("operator", true, [guest]);
  return <button disabled={why !== null} title={why ?? "Open the console in its own window"}
    onClick={() => openConsoleWindow(guest.name, defaultConsole(guest))}>
    {!inMenu && <Icon name="terminal" />}<span class="label">Console</span>
  </button>;
}

function RareActions({ guest }: { guest: Guest }) {
  const { name } = guest, args = { name };
  const notOff = unmanaged(guest) || (isAlive(guest) && "Shut the machine down first.");
  const { data, error } = useKeptStates(name), runs = !guest.stale && notOff;
  const noneKept = !error && (data ? data.states.length === 0 && "No earlier state is kept." : "Loading…");
  const reasons: Record<string, string | false> = { undefine: runs, confirm: noneKept, revert: noneKept || runs };
  const leave = () => route.value[0] === "machines" && route.value[1] === name && goUnlessBusy("machines");
  return <>
    {!guest.managed && <Action command="vm adopt" label="Adopt…" title={`Adopt ${name}`}
      args={{ name, node: guest.node }} />}
    <Action command="vm start" label="Start on another node…" title={`Start ${name} on another node`} args={args}
      fields={["on", "shutdown", "without_state"]} current={{}} machines={[guest]} unless={unmanaged(guest)} />
    <Action command="vm snapshot" label="Take snapshot…" title={`Take a snapshot of ${name}`} verb="Take snapshot"
      args={args} fields={["snapshot"]} unless={unmanaged(guest)} />
    <Action command="vm clone" label="Clone…" unless={notOff}
      dialog={(command) => <CloneDialog command={command} machine={guest} />} />
    <Action command="vm rename" label="Rename…" title={`Rename ${name}`} args={args} unless={notOff} then={leave} />
    <OtherActions path="/v1/vms/{name}" subject={name} except={PLACED}
      unless={(verb) => unmanaged(guest) || reasons[verb]} />
    <hr />
    <Action command="vm delete" label="Delete…" title={`Delete ${name}`} args={args} unless={notOff} then={leave} />
  </>;
}

const SECONDARY: Verb[] = ["reboot", "pause", "reset", "stop"];
const wake = (guest: Guest) => POWER.resume.from.includes(guest.state) ? "resume" : "start";

export function MachineButtons({ guest }: { guest: Guest }) {
  return <>
    <Power guest={guest} verb={wake(guest)} />
    <span class="joined">
      <Power guest={guest} verb="shutdown" />
      <Menu label="Power" icon="down">
        {SECONDARY.map((verb) => <Power key={verb} guest={guest} verb={verb} inMenu />)}
      </Menu>
    </span>
    <OpenConsole guest={guest} />
    <Migrate guest={guest} />
    <Menu label="More" text><RareActions guest={guest} /></Menu>
  </>;
}

export function MachineMenu({ guest }: { guest: Guest }) {
  return <Menu label={`Actions for ${guest.name}`}>
    {[wake(guest), "shutdown", ...SECONDARY].map((verb) =>
      <Power key={verb} guest={guest} verb={verb as Verb} inMenu />)}
    <hr />
    <OpenConsole guest={guest} inMenu />
    <Migrate guest={guest} inMenu />
    <RareActions guest={guest} />
  </Menu>;
}
