// Errors, and data that is missing or stale.
import type { ComponentChildren } from "preact";
import type { Loaded } from "../api/resources";
import type { Reason, Refusal } from "../api/types";
import { Copyable } from "./Copyable";
import { capital, time } from "./format";
import { Empty, Note } from "./parts";

export function Reasons({ reasons }: { reasons: Reason[] }) {
  return <>{reasons.map(({ why, command }, i) =>
    <div key={i} class="reason">{why}{command && <Copyable text={command} />}</div>)}</>;
}

/** The text of an operation has one reason on each line, with a tab before its command. */
export function ResultText({ text }: { text: string }) {
  const lines = text.split("\n").filter(Boolean).map((line) => line.split("\t"));
  return <Reasons reasons={lines.map(([why = "", command = ""]) => ({ why, command }))} />;
}

export function Why({ refusal }: { refusal: Refusal }) {
  return <>
    {refusal.reasons ? <Reasons reasons={refusal.reasons} /> : <ResultText text={refusal.why} />}
    {refusal.hint &&
      (refusal.hint.startsWith("essaim ") ? <Copyable text={refusal.hint} /> : <div>{refusal.hint}</div>)}
  </>;
}

export function Problem({ refusal }: { refusal: Refusal | undefined }) {
  return refusal ? <Note tone="bad"><strong>{capital(refusal.what)}</strong><Why refusal={refusal} /></Note> : null;
}

/** Shows an answer once it has arrived, and marks it while it is stale. */
export function Await<T>({ loaded, children }: { loaded: Loaded<T>; children: (data: T) => ComponentChildren }) {
  const { data, error, fetched } = loaded;
  if (data === undefined || error?.code.endsWith("not_found")) {
    return error ? <Problem refusal={error} /> : <Empty>Loading…</Empty>;
  }
  return <>
    {error && <Note tone="warn">As of {time(fetched)}: {(error.why || error.what).replace(/[^.?]$/, "$&.")}</Note>}
    <div class={error ? "stack stale" : "stack"}>{children(data)}</div>
  </>;
}
