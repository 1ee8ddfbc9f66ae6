import { url } from "../api/request";
import { useResource } from "../api/resources";
import { Action } from "../commands/Action";
import { duration } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badge, Card } from "../shared/parts";
import { Await } from "../shared/Problem";
import { link } from "../shared/route";
import { Table } from "../shared/Table";
import { type Guest, isAlive } from "./guests";

interface KeptState {
  id: string; operation: number; command: string; node: string; whole: boolean; out_of_reach?: boolean;
  age_ms: number; expires: boolean; expires_in_ms: number; disks: { target: string; path: string; contents: string }[];
}

const CONTENTS: Record<string, string> = { later: "of a later state", present: "as it is now" };

function Disks({ state }: { state: KeptState }) {
  return <span class="badges">
    {state.disks.map(({ target, path, contents }) => <Badge key={target} title={path}
      tone={contents === "lost" ? "bad" : undefined}>{target} {CONTENTS[contents] ?? contents}</Badge>)}
    {!state.whole && <Badge tone="bad">{state.out_of_reach ? "its host has left" : "incomplete"}</Badge>}
  </span>;
}

export const useKeptStates = (name: string) =>
  useResource<{ states: KeptState[] }>(url`/v1/vms/${name}/states`, { on: /^operation-end/ });

export function KeptStates({ guest }: { guest: Guest }) {
  const { name } = guest, loaded = useKeptStates(name);
  return <Card title="Earlier states"><Await loaded={loaded}>{({ states }) =>
    <Table name={`states of ${name}`} rows={states} keyOf={({ id }) => id}
      empty="None is kept. A restore, a revert or a move of disks keeps the state that it replaces." columns={[
        { title: "Age", value: (row) => row.age_ms,
          cell: (row) => row.age_ms < 60_000 ? "under 1 min" : duration(row.age_ms) },
        { title: "Replaced by", cell: (row) => <a href={link("operations", row.operation)}>{row.command}</a> },
        { title: "Node", value: (row) => row.node, style: "wide" },
        { title: "Disks", cell: (row) => <Disks state={row} /> },
        { title: "Deleted in", style: "wide",
          cell: (row) => row.expires ? duration(Math.max(0, row.expires_in_ms)) : "never" },
        { title: "", style: "end", cell: ({ id }) => <Menu label={`Actions for the state ${id}`}>
          <Action command="vm revert" label="Revert…" title={`Revert ${name}`} args={{ name, to: id }} fields={[]}
            unless={isAlive(guest) && !guest.stale && "Shut the machine down first."} />
          <Action command="volume confirm" label="Delete…" title={`Delete the state ${id}`} verb="Delete"
            args={{ volume: id }} fields={[]} />
        </Menu> },
      ]} />}
  </Await></Card>;
}
