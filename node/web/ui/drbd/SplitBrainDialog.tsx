import { useEffect, useState } from "preact/hooks";
import { refusalOf, request, url } from "../api/request";
import type { Command, Refusal, SplitPreview, SplitSide, SplitUnfinished } from "../api/types";
import { Action } from "../commands/Action";
import { CommandDialog } from "../commands/CommandDialog";
import { Fields, parametersNamed } from "../commands/fields";
import { useCommand } from "../commands/run";
import { argsOf, type Values } from "../commands/values";
import { CancelButton, Dialog } from "../shared/Dialog";
import { NONE, size } from "../shared/format";
import { Badge, Card, Empty, Note } from "../shared/parts";
import { Problem, ResultText } from "../shared/Problem";
import { Table } from "../shared/Table";

const TITLES: Record<string, string> = { _metadata: "(LVM metadata)", _unallocated: "(free space)" };
const MERGE = "/merge"; // No node has this name.

function changeText(side: SplitSide, name: string): string {
  const volume = side.volumes.find((one) => one.name === name);
  if (!volume) return "not there";
  return volume.changed_bytes > 0 ? `${side.exact ? "" : "at least "}${size(volume.changed_bytes)}` : volume.changed;
}

function Changes({ sides }: { sides: SplitSide[] }) {
  const volumes = sides.flatMap((side) => side.volumes);
  const machinesOf = (name: string) =>
    [...new Set(volumes.filter((volume) => volume.name === name).flatMap((volume) => volume.machines))];
  const changed = [...new Set(volumes.map(({ name }) => name))]
    .filter((name) => sides.some((side) => changeText(side, name) !== "no"));
  return <Card><Table name="changes" rows={changed} keyOf={String} empty="No volume has changed." columns={[
    { title: "Changed volume", cell: (name) => TITLES[name] ?? name },
    { title: "Machines", cell: (name) => machinesOf(name).join(", ") || NONE },
    ...sides.map((side) => ({ title: `Changed on ${side.node}`, cell: (name: string) => changeText(side, name) })),
  ]} /></Card>;
}

function Repair({ command, name, preview }: { command: Command; name: string; preview: SplitPreview }) {
  const [choice, choose] = useState<string>(), [values, setValues] = useState<Values>({}), { sides, merge } = preview;
  const options = parametersNamed(command, [...choice === MERGE ? ["pick"] : [], "undo_on", "without_undo"]);
  const radio = (value: string) =>
    <input type="radio" name="repair" value={value} checked={choice === value} onChange={() => choose(value)} />;
  // With the generations, the daemon refuses if the split brain is no longer the one that was shown.
  const args = { name, ...choice === MERGE ? { merge: true } : { keep: choice }, ...argsOf(options, values),
    generations: choice && preview.generations };
  return <CommandDialog command={command} title={`Split brain of ${name}`} verb="Repair" wide args={args}
    ready={choice !== undefined}>
    <Changes sides={sides} />
    {!preview.managed && <Note tone="warn">essaim repairs only resources that it manages. Adopt this one first.</Note>}
    <fieldset class="choices">
      <legend>Repair</legend>
      {sides.map((kept, i) => {
        const lost = sides[1 - i] ?? kept;
        return <label key={kept.node}>
          {radio(kept.node)}<strong>Keep {kept.node}</strong>
          <span>{preview.suggested === kept.node && <Badge tone="good">suggested</Badge>}</span>
          <div class="details">
            Discards the {size(lost.changed_bytes)} written on {lost.node}
            {lost.running.length > 0 && `, and shuts down ${lost.running.join(", ")} there`}.
            {preview.suggested === kept.node && ` It is suggested because ${preview.reason}.`}
          </div>
        </label>;
      })}
      {(merge.possible || merge.why) && <label>
        {radio(MERGE)}<strong>Merge</strong><span />
        <div class="details">
          {merge.possible && "Keeps the changes of both sides, and shuts down the machines of both."}
          <ResultText text={merge.why} />
        </div>
      </label>}
    </fieldset>
    {!preview.suggested && <p class="muted">No side is suggested, because {preview.reason}.</p>}
    <Fields command={command} parameters={options} values={values} setValues={setValues} />
  </CommandDialog>;
}

function Unfinished({ name, recovery: { operation, keep, merge } }: {
  name: string; recovery: SplitUnfinished["unfinished"];
}) {
  return <>
    <Note tone="warn">Operation {operation} began a repair that is not finished.</Note>
    <div class="actions">
      <Action command="drbd recover" label="Continue the repair" args={{ name, keep, merge }} fields={[]} />
      <Action command="drbd recover" label="Give up the repair" args={{ name, abandon: true }} fields={[]} />
    </div>
  </>;
}

/** The preview is fetched once, so that it cannot change under the user's decision. */
export function SplitBrainDialog({ name }: { name: string }) {
  const command = useCommand("drbd recover");
  const [preview, setPreview] = useState<SplitPreview | SplitUnfinished>(), [failure, setFailure] = useState<Refusal>();
  useEffect(() => {
    request<SplitPreview | SplitUnfinished>("GET", url`/v1/drbd/${name}/split-brain`)
      .then(setPreview, (error) => setFailure(refusalOf(error)));
  }, [name]);
  if (command && preview && "sides" in preview) return <Repair command={command} name={name} preview={preview} />;
  return <Dialog title={`Split brain of ${name}`} footer={<CancelButton label="Close" />}>
    {preview && "unfinished" in preview ? <Unfinished name={name} recovery={preview.unfinished} />
      : failure ? <Problem refusal={failure} /> : <Empty>Comparing both sides…</Empty>}
  </Dialog>;
}
