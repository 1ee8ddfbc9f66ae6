import { useDrbd } from "../api/cluster";
import type { DrbdResource, DrbdSide } from "../api/types";
import { Action } from "../commands/Action";
import { OtherActions } from "../commands/CommandsPage";
import { openDialog } from "../shared/Dialog";
import { capital, matches, size, time } from "../shared/format";
import { Icon } from "../shared/Icon";
import { Menu } from "../shared/Menu";
import { Badge, Card, Empty, NodeLink, Note, Page, Progress, State, type Tone } from "../shared/parts";
import { Await, Reasons } from "../shared/Problem";
import { useFilter } from "../shared/Table";
import { SplitBrainDialog } from "./SplitBrainDialog";

const isSplit = ({ verdict }: DrbdResource) => verdict === "split-brain" || verdict === "diverged";

function toneOf({ verdict, well }: DrbdResource): Tone {
  if (verdict === "resyncing" || verdict === "verifying") return "busy";
  return well ? "good" : verdict === "connecting" || verdict === "unknown" ? "warn" : "bad";
}

function Side({ side, resource }: { side: DrbdSide | undefined; resource: DrbdResource }) {
  if (!side) return <div class="side stale"><strong>{resource.peer || "Unknown peer"}</strong>No report.</div>;
  // DRBD says UpToDate also of a copy that lacks what its peer has written since they parted.
  const outdated = resource.outdated?.includes(side.node), current = side.known && !outdated && !isSplit(resource);
  return <div class={side.known ? "side" : "side stale"}>
    <span class="badges">
      <strong><NodeLink name={side.node} /></strong>
      <Badge tone={side.role === "Primary" ? "busy" : undefined}>{side.role}</Badge>
      {!side.known && <Badge tone="warn">old report</Badge>}
      {side.suspended && <Badge tone="bad">I/O frozen</Badge>}
      {outdated && <Badge tone="warn">outdated</Badge>}
      <span class="muted">{side.connection}</span>
    </span>
    {side.volumes.map((volume) => <div key={volume.volume}>
      <State tone={current && volume.disk === "UpToDate" ? "good" : "warn"}>{volume.disk}</State>
      <span class="muted">
        , {size(volume.size)}{volume.backing && ` on ${volume.backing}`}{volume.holder && `, used by ${volume.holder}`}
      </span>
    </div>)}
  </div>;
}

const NEED_ADOPTION = ["verify", "connect", "disconnect", "forget", "undo", "replace", "reclaim", "use-copy"];

function obstacle({ managed }: DrbdResource, verb: string): string | false {
  return managed ? verb === "adopt" && "The resource is managed already."
    : NEED_ADOPTION.includes(verb) && "Adopt the resource first.";
}

function Resource({ resource }: { resource: DrbdResource }) {
  const { name, verdict, done_percent: percent } = resource, tone = toneOf(resource);
  const split = isSplit(resource);
  const preview = () => openDialog(<SplitBrainDialog name={name} />);
  return <Card title={resource.volume || name} actions={<>
    {split && <button class="danger" onClick={preview}>Preview and repair</button>}
    <Action command="drbd verify" label="Verify" title={`Verify ${name}`} args={{ name }}
      unless={split ? "Repair the split brain first." : obstacle(resource, "verify")} />
    <Menu label={`Actions for ${name}`}>
      <button onClick={preview}>Split-brain preview…</button>
      <OtherActions path="/v1/drbd/{name}" subject={name} except={["drbd recover"]}
        unless={(verb) => obstacle(resource, verb)} />
    </Menu>
  </>}>
    <div class="mirror">
      <Side side={resource.sides[0]} resource={resource} />
      <div class={`mirror-link ${tone}`}>
        <Icon name={tone === "bad" ? "close" : "drbd"} /><strong>{verdict}</strong>
        {percent !== null && <><Progress done={percent / 100} /><span>{percent.toFixed(1)} %</span></>}
        {resource.out_of_sync > 0 && <small class="muted">{size(resource.out_of_sync)} out of sync</small>}
      </div>
      <Side side={resource.sides[1]} resource={resource} />
    </div>
    <div class="stack padded">
      <p class="muted">
        {capital(resource.sentence)}.
        {resource.managed && ` Last verified: ${resource.verified ? time(resource.verified) : "never"}.`}
      </p>
      {resource.problems?.map((problem) => <Note key={problem.sentence} tone="warn">
        <strong>{problem.sentence}</strong><Reasons reasons={[problem]} />
      </Note>)}
    </div>
  </Card>;
}

export function DrbdPage() {
  const [query, filter] = useFilter("resources");
  return <Page title="DRBD" actions={<>{filter}<Action command="drbd verify" label="Verify all" fields={[]} /></>}>
    <Await loaded={useDrbd()}>{({ resources }) => resources.length === 0
      ? <Card><Empty>
        No node has a DRBD resource.
        To mirror disks between two nodes, <a href="#/storage">add a storage</a> of type drbd.
      </Empty></Card>
      : resources.filter(({ name, volume, verdict }) => matches(`${name} ${volume ?? ""} ${verdict}`, query))
        .sort((a, b) => Number(a.well) - Number(b.well))
        .map((resource) => <Resource key={resource.name} resource={resource} />)}
    </Await>
  </Page>;
}
