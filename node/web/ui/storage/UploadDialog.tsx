import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useMembers, useOpenOperations, useStorages } from "../api/cluster";
import { useProgress } from "../api/progress";
import { refusalOf, session } from "../api/request";
import type { Args, Command, Operation, Refusal } from "../api/types";
import { Action } from "../commands/Action";
import { VerdictNote } from "../commands/CommandDialog";
import { essaim } from "../commands/commandLine";
import { useDryRun } from "../commands/dryRun";
import { Choice, Field, TextInput } from "../commands/fields";
import { CancelOperation } from "../operations/OperationTable";
import { Copyable } from "../shared/Copyable";
import { CancelButton, closeDialog, Dialog } from "../shared/Dialog";
import { size } from "../shared/format";
import { Icon } from "../shared/Icon";
import { Note, Progress } from "../shared/parts";
import { Problem, ResultText } from "../shared/Problem";
import { useStore } from "../shared/store";
import { toast } from "../shared/toasts";
import { storageChoices } from "./storages";
import { begun, type Destination, HOW_TO_RESUME, startUpload, type Upload, uploadArgs, uploads } from "./upload";

function useUploadVerdict(command: Command, file: File | undefined, { volume, node, sha256 }: Destination) {
  const [args, setArgs] = useState<Args | null>(null);
  useEffect(() => {
    if (file) void uploadArgs(file, { volume, node, sha256 }).then(setArgs);
  }, [file, volume, node, sha256]);
  return useDryRun(command, file ? args : null);
}

function UploadDialog({ command, initial }: { command: Command; initial?: string }) {
  const all = useStorages().data, [file, setFile] = useState<File>(), [name, setName] = useState("");
  const [chosen, setChosen] = useState(initial), [sum, setSum] = useState("");
  const [chosenNode, setNode] = useState(session.value?.node ?? "");
  const [failure, setFailure] = useState<Refusal>(), [busy, setBusy] = useState(false);
  const storage = all?.declared.find((one) => chosen ? one.name === chosen : one.capabilities?.includes("files")) ??
    all?.declared[0];
  const nodes = storage?.seen.filter(({ state }) => state === "fine").map((view) => view.node) ?? [];
  const node = nodes.includes(chosenNode) ? chosenNode : nodes[0];
  const volume = `${storage?.name ?? "STORAGE"}/${name || "NAME"}`;
  const destination = { volume, node, sha256: sum.trim() || undefined };
  const verdict = useUploadVerdict(command, name ? file : undefined, destination);
  const choose = (picked: File | undefined) => {
    setFile(picked);
    setName(picked?.name.replace(/[^\w.+-]+/g, "_") ?? "");
  };
  const open = useRef(true);
  useLayoutEffect(() => () => { open.current = false; }, []);
  const fail = (refusal: Refusal) =>
    open.current ? setFailure(refusal) : toast("bad", `Upload ${volume}: failed`, <Problem refusal={refusal} />);
  const submit = () => {
    if (!file) return;
    setBusy(true);
    startUpload(file, destination, ({ state, text }) =>
      toast(state === "done" ? "good" : "bad", `Upload ${destination.volume}: ${state}`, <ResultText text={text} />))
      .then(() => open.current && closeDialog(), (error) => fail(refusalOf(error))).finally(() => setBusy(false));
  };
  return <Dialog title="Upload an ISO or disk image" onSubmit={submit} footer={<>
    <Problem refusal={failure} />
    {busy && <Note tone="idle">The upload goes on if you close this dialog.</Note>}
    <Copyable text={essaim(["volume", "upload", file?.name ?? "FILE", destination.volume,
      ...node ? ["--node", node] : [], ...destination.sha256 ? ["--sha256", destination.sha256] : []])} />
    <CancelButton label={busy ? "Close" : undefined} />
    <button type="submit" class="primary" disabled={!file || !name || !storage || busy}>Upload</button>
  </>}>
    <Field label="File" help={file ? size(file.size) : "To resume an interrupted upload, choose the same file again."}>
      <input type="file" name="file" onChange={(event) => choose(event.currentTarget.files?.[0])} />
    </Field>
    <Field label="Storage">
      <Choice name="storage" value={storage?.name ?? ""} set={setChosen} options={storageChoices(all)} />
    </Field>
    <Field label="Node" help={storage?.shared ? "The chosen node writes it for all." : "Only that node will have it."}>
      <Choice name="node" value={node ?? ""} set={setNode} options={nodes} />
    </Field>
    <Field label="Name"><TextInput name="name" value={name} set={setName} required /></Field>
    <Field label="SHA-256" help="Optional. The upload fails unless the volume has this checksum.">
      <TextInput name="sha256" value={sum} set={setSum} />
    </Field>
    {file && name && !failure && <VerdictNote verdict={verdict} />}
  </Dialog>;
}

export function UploadButton({ storage }: { storage?: string }) {
  return <Action command="POST /v1/volumes/upload" label="Upload" icon="upload"
    dialog={(command) => <UploadDialog command={command} initial={storage} />} />;
}

function progressText({ sent, size: total, live }: Upload, waits: string | undefined): string {
  if (sent >= total) return waits || "waiting for the node to write and check it…";
  return `${size(sent)} of ${size(total)}${live ? "" : `, ${waits || "connecting…"}`}`;
}

function UploadRow({ operation, upload }: { operation: Operation; upload: Upload | undefined }) {
  const { waits } = useProgress(operation), members = useMembers().data;
  const lost = members?.find(({ name, state }) => state !== "reachable" && operation.targets?.includes(name));
  const text = operation.state === "cancelling" ? "cancelling…" : !upload ? `Interrupted. ${HOW_TO_RESUME}`
    : progressText(upload, lost ? `waiting for ${lost.name}, which is ${lost.state}` : waits);
  return <div class="upload">
    <Icon name="upload" /><strong>{operation.subject}</strong>
    {upload && <Progress done={upload.sent / upload.size} />}
    <span class="muted" title={text}>{text}</span>
    <CancelOperation operation={operation} look="plain" />
  </div>;
}

export function Uploads() {
  const active = useStore(uploads), own = useStore(begun).split(" ");
  return <>{useOpenOperations().data?.filter(({ operation, verb }) => verb === "upload" && own.includes(`${operation}`))
    .map((one) => <UploadRow key={one.operation} operation={one}
      upload={active.find(({ operation }) => operation === one.operation)} />)}</>;
}
