import { useEffect, useState } from "preact/hooks";
import { useStorages } from "../api/cluster";
import { refusalOf, request, session } from "../api/request";
import type { Outcome, Refusal } from "../api/types";
import { Action } from "../commands/Action";
import { VerdictNote } from "../commands/CommandDialog";
import { essaim } from "../commands/commandLine";
import { Choice, Field, TextInput } from "../commands/fields";
import { TYPING_PAUSE_MS, useWhyNot, type Verdict } from "../commands/run";
import { Copyable } from "../shared/Copyable";
import { CancelButton, closeDialog, Dialog, openDialog } from "../shared/Dialog";
import { size } from "../shared/format";
import { Icon } from "../shared/Icon";
import { Progress } from "../shared/parts";
import { Problem, ResultText } from "../shared/Problem";
import { useStore } from "../shared/store";
import { toast } from "../shared/toasts";
import { storageChoices } from "./storages";
import { type Destination, startUpload, type Upload, uploadArgs, uploads } from "./upload";

function useUploadVerdict(file: File | undefined, { volume, node, sha256 }: Destination): Verdict | undefined {
  const [verdict, setVerdict] = useState<Verdict>();
  useEffect(() => {
    setVerdict(undefined);
    if (!file) return undefined;
    let wanted = true;
    const ask = () => void uploadArgs(file, { volume, node, sha256 })
      .then((args) => request<Outcome>("POST", "/v1/volumes/upload", { ...args, dry_run: true }))
      .then(({ text }): Verdict => ({ plan: text }), (error): Verdict => ({ refusal: refusalOf(error) }))
      .then((answer) => wanted && setVerdict(answer));
    const timer = setTimeout(ask, TYPING_PAUSE_MS);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [file, volume, node, sha256]);
  return verdict;
}

function UploadDialog({ initial }: { initial?: string }) {
  const all = useStorages().data, [file, setFile] = useState<File>(), [name, setName] = useState("");
  const [chosen, setChosen] = useState(initial), [sum, setSum] = useState("");
  const [chosenNode, setNode] = useState(session.value?.node ?? "");
  const [failure, setFailure] = useState<Refusal>(), [busy, setBusy] = useState(false);
  const storage = all?.declared.find((one) => chosen ? one.name === chosen : ["dir", "nfs"].includes(one.type)) ??
    all?.declared[0];
  const nodes = storage?.seen.filter(({ state }) => state === "fine").map((view) => view.node) ?? [];
  const node = nodes.includes(chosenNode) ? chosenNode : nodes[0];
  const volume = `${storage?.name ?? "STORAGE"}/${name || "NAME"}`;
  const destination = { volume, node, sha256: sum.trim() || undefined };
  const verdict = useUploadVerdict(name ? file : undefined, destination);
  const choose = (picked: File | undefined) => {
    setFile(picked);
    setName(picked?.name.replace(/[^\w.+-]+/g, "_") ?? "");
  };
  const submit = () => {
    if (!file) return;
    setBusy(true);
    startUpload(file, destination, ({ state, text }) =>
      toast(state === "done" ? "good" : "bad", `Upload ${destination.volume}: ${state}`, <ResultText text={text} />))
      .then(closeDialog, (error) => setFailure(refusalOf(error))).finally(() => setBusy(false));
  };
  return <Dialog title="Upload an ISO or disk image" onSubmit={submit} footer={<>
    <Problem refusal={failure} />
    <Copyable text={essaim(["volume", "upload", file?.name ?? "FILE", destination.volume,
      ...node ? ["--node", node] : [], ...destination.sha256 ? ["--sha256", destination.sha256] : []])} />
    <CancelButton /><button type="submit" class="primary" disabled={!file || !name || !storage || busy}>Upload</button>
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
  const why = useWhyNot("admin", true);
  return <button disabled={why !== null} title={why ?? undefined}
    onClick={() => openDialog(<UploadDialog initial={storage} />)}><Icon name="upload" />Upload</button>;
}

function progressText({ sent, size: total, live }: Upload): string {
  if (sent >= total) return "waiting for the node to write and check it…";
  return `${size(sent)} of ${size(total)}${live ? "" : ", connecting…"}`;
}

export function Uploads() {
  return <>{useStore(uploads).map((upload) => <div key={upload.stamp} class="upload">
    <Icon name="upload" /><strong>{upload.volume}</strong><Progress done={upload.sent / upload.size} />
    <span class="muted">{progressText(upload)}</span>
    <Action command="op cancel" label="Cancel" look="plain" title={`Cancel the upload of ${upload.volume}`}
      verb="Cancel the upload" args={{ operation: upload.operation }} fields={[]} danger />
  </div>)}</>;
}
