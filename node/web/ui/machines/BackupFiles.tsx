import { useEffect, useState } from "preact/hooks";
import { refusalOf, request, url } from "../api/request";
import type { Loaded } from "../api/resources";
import { essaim } from "../commands/commandLine";
import { CancelButton, Dialog } from "../shared/Dialog";
import { compareText, count, matches, size, time } from "../shared/format";
import { Card, Note } from "../shared/parts";
import { Await, Problem } from "../shared/Problem";
import { Table, useFilter } from "../shared/Table";
import { checkSize, download, type Extracted } from "./download";

interface Chosen { name: string; id: string; repository: string }
interface Entry {
  name: string; type: string; size?: number; modified_ms?: number; target?: string; unreadable?: string;
}
interface Listing {
  entries?: Entry[]; not_listed?: number;
  file_systems?: { name: string; type: string; label: string; size: number; supported: boolean }[];
}
interface Wanted { path: string; bytes: number; number: number }

function queryOf({ name, id, repository }: Chosen, path: string): string {
  return url`name=${name}&id=${id}&repository=${repository}` + (path && url`&path=${path}`);
}

function entriesOf({ entries = [], file_systems }: Listing): Entry[] {
  return file_systems?.map(({ name, type, label, supported }) => ({
    name, type: "folder", target: `${type} ${label}`,
    unreadable: supported ? undefined : `${type || "It"} cannot be read here; restore the disk`,
  })) ?? [...entries].sort((a, b) =>
    Number(b.type === "folder") - Number(a.type === "folder") || compareText(a.name, b.name));
}

/** The transfer lasts as long as this is shown. */
function Download({ backup, wanted: { path, bytes }, setBusy }: {
  backup: Chosen; wanted: Wanted; setBusy: (busy: boolean) => void;
}) {
  const [received, setReceived] = useState(0), [{ data, error }, setEnd] = useState<Loaded<Extracted>>({});
  const query = queryOf(backup, path);
  useEffect(() => {
    const transfer = new AbortController();
    void Promise.resolve(bytes).then(checkSize).then(() => download(query, transfer.signal, setReceived))
      .then((data) => setEnd({ data }), (failure) => setEnd({ error: refusalOf(failure) }))
      .finally(() => transfer.abort()).finally(() => setBusy(false));
    return () => transfer.abort();
  }, [bytes, query, setBusy]);
  const hint = essaim(["backup", "extract", backup.name, path, "--id", backup.id, "--from", backup.repository]);
  if (error) return <Problem refusal={{ hint, ...error }} />;
  if (!data) return <Note tone="busy">Reading {path}: {size(received)}. Closing this dialog stops it.</Note>;
  return <Note tone={data.skipped_count ? "warn" : "good"}>
    Downloaded {path} ({size(data.size)}){data.skipped_count ? `, without ${count(data.skipped_count, "file")}:` : "."}
    {data.skipped?.map((file) => <div key={file.path}>{file.path}: {file.why}</div>)}
  </Note>;
}

function Crumbs({ path, open }: { path: string; open: (path: string) => void }) {
  return <nav class="crumbs" aria-label="Path">{path.split("/").map((name, i, names) =>
    <button key={i} type="button" class="link" onClick={() => open(names.slice(0, i + 1).join("/"))}>
      {name || "File systems"}
    </button>)}</nav>;
}

/** A backup does not change and each request runs restic, so a folder is fetched once. */
function Folder({ backup, path, busy, open, take }: {
  backup: Chosen; path: string; busy: boolean; open: (path: string) => void; take: (entry: Entry) => void;
}) {
  const [loaded, setLoaded] = useState<Loaded<Listing>>({}), query = queryOf(backup, path);
  const name = `files in ${backup.id}${path}`, [words, filter] = useFilter(name);
  useEffect(() => {
    request<Listing>("GET", `/v1/backups/files?${query}`)
      .then((data) => setLoaded({ data }), (error) => setLoaded({ error: refusalOf(error) }));
  }, [query]);
  return <>
    <div class="section-head"><Crumbs path={path} open={open} />{filter}</div>
    <Await loaded={loaded}>{(listing) => <>
      {Boolean(listing.not_listed) && <Note tone="warn">{listing.not_listed} more are not listed.</Note>}
      <Card><Table name={name} rows={entriesOf(listing).filter((row) => matches(row.name, words))}
        keyOf={(row) => row.name} empty={path ? "The folder is empty." : "No file system was found."} columns={[
          { title: "Name", style: "wrap", value: (row) => row.name, cell: (row) => <>
            {row.type !== "folder" || row.unreadable ? row.name
              : <button type="button" class="link" onClick={() => open(`${path}/${row.name}`)}>{row.name}</button>}
            <span class="muted"> {row.type === "link" && "→ "}{row.unreadable ?? row.target}</span>
          </> },
          { title: "Size", style: "number", cell: (row) => row.type === "file" && size(row.size ?? 0) },
          { title: "Changed", style: "wide", cell: (row) => time(row.modified_ms) },
          { title: "", style: "end", cell: (row) => !row.unreadable && ["file", "folder"].includes(row.type) &&
            <button type="button" class="plain" aria-label={`Download ${row.name}`} disabled={busy}
              onClick={() => take(row)}>
              <span class="label">{row.type === "folder" ? "Download tar" : "Download"}</span>
            </button> },
        ]} /></Card>
    </>}</Await>
  </>;
}

export function BackupFilesDialog({ title, backup }: { title: string; backup: Chosen }) {
  const [path, open] = useState(""), [wanted, want] = useState<Wanted>(), [busy, setBusy] = useState(false);
  const take = (entry: Entry) => {
    setBusy(true);
    want({ path: `${path}/${entry.name}`, bytes: entry.size ?? 0, number: (wanted?.number ?? 0) + 1 });
  };
  return <Dialog title={title} wide footer={<>
    {wanted && <Download key={wanted.number} backup={backup} wanted={wanted} setBusy={setBusy} />}
    <CancelButton label="Close" />
  </>}>
    <Folder key={path} backup={backup} path={path} busy={busy} open={open} take={take} />
  </Dialog>;
}
