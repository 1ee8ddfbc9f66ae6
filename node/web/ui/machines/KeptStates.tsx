import { url } from "../api/request";
import { useResource } from "../api/resources";
import { Action } from "../commands/Action";
import { duration } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badge, Card, Note } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { Table } from "../shared/Table";
import { CloneDialog } from "./CloneDialog";
import { type Guest, isAlive } from "./guests";

interface KeptState {
  id: string; operation: number; command: string; node: string; whole: boolean; out_of_reach?: boolean;
  age_ms: number; expires: boolean; expires_in_ms: number; disks: { target: string; path: string; contents: string }[];
  snapshot?: string; peer?: string; firmware_lost?: boolean; unchecked?: boolean;
}

const CONTENTS: Record<string, string> = { later: "of a later state", present: "as it is now" };

const AGE = {
  title: "Age", value: (row: KeptState) => row.age_ms,
  cell: (row: KeptState) => row.age_ms < 60_000 ? "under 1 min" : duration(row.age_ms),
};

function Revert({ guest, id }: { guest: Guest; id: string }) {
  return <Action command="vm revert" label="Revert…" title={`Revert ${guest.name}`} args={{ name: guest.name, to: id }}
    fields={[]} unless={isAlive(guest) && !guest.stale && "Shut the machine down first."} />;
}

function Disks({ state }: { state: KeptState }) {
  return <span class="badges">
    {state.disks.map(({ target, path, contents }) => <Badge key={target} title={path}
      tone={contents === "lost" ? "bad" : undefined}>{target} {CONTENTS[contents] ?? contents}</Badge>)}
    {!state.whole && <Badge tone="bad">{state.out_of_reach ? "its host has left" : "incomplete"}</Badge>}
    {state.firmware_lost && <Badge tone="warn">firmware lost</Badge>}
    {state.unchecked && <Badge tone="warn" title="Its host could not look for the files.">not checked</Badge>}
  </span>;
}

export const useKeptStates = (name: string) =>
  useResource<{ states: KeptState[]; interrupted?: string }>(url`/v1/vms/${name}/states`, { on: /^operation-end/ });

export function KeptStates({ guest }: { guest: Guest }) {
  const { name } = guest, loaded = useKeptStates(name);
  return <Card title="Earlier states"><Await loaded={loaded}>{({ states, interrupted }) => <>
    {interrupted && <Note tone="bad">{interrupted}</Note>}
    <Table name={`states of ${name}`} rows={states.filter(({ snapshot }) => !snapshot)} keyOf={({ id }) => id}
      empty="None is kept. A restore, a revert or a move of disks keeps the state that it replaces." columns={[
        AGE,
        { title: "Replaced by", cell: (row) => <a href={link("operations", row.operation)}>{row.command}</a> },
        { title: "Node", value: (row) => row.node, style: "wide" },
        { title: "Disks", cell: (row) => <Disks state={row} /> },
        { title: "Deleted in", style: "wide",
          cell: (row) => row.expires ? duration(Math.max(0, row.expires_in_ms)) : "never" },
        { title: "", style: "end", cell: ({ id }) => <Menu label={`Actions for the state ${id}`}>
          <Revert guest={guest} id={id} />
          <Action command="volume confirm" label="Delete…" title={`Delete the state ${id}`} verb="Delete"
            args={{ volume: id }} fields={[]} />
        </Menu> },
      ]} />
  </>}</Await></Card>;
}

export function Snapshots({ guest }: { guest: Guest }) {
  const { name } = guest, loaded = useKeptStates(name);
  const take = <Action command="vm snapshot" label="Take snapshot" title={`Take a snapshot of ${name}`}
    verb="Take snapshot" args={{ name }} fields={["snapshot"]} />;
  return <Card title="Snapshots" actions={take}><Await loaded={loaded}>{({ states }) =>
    <Table name={`snapshots of ${name}`} rows={states.filter(({ snapshot }) => snapshot)} keyOf={({ id }) => id}
      empty="None. A snapshot keeps the disks, definition and firmware state of one instant." columns={[
        { title: "Name", value: (row) => row.snapshot ?? "", style: "wrap" },
        AGE,
        { title: "Nodes", value: ({ node, peer }) => peer ? `${node}, ${peer}` : node, style: "wide" },
        { title: "Disks", cell: (row) => <Disks state={row} /> },
        { title: "", style: "end", cell: ({ id, snapshot }) => <Menu label={`Actions for the snapshot ${snapshot}`}>
          <Revert guest={guest} id={id} />
          <Action command="vm clone" label="Clone…"
            dialog={(command) => <CloneDialog command={command} machine={guest} snapshot={id} />} />
          <Action command="vm remove-snapshot" label="Delete…" title={`Delete the snapshot ${snapshot}`} verb="Delete"
            args={{ name, snapshot: id }} fields={[]} />
        </Menu> },
      ]} />}
  </Await></Card>;
}
