// Whether a node can be stopped now, and why not.
import { MACHINE_EVENTS } from "../api/cluster";
import { url } from "../api/request";
import { useResource } from "../api/resources";
import type { Reason } from "../api/types";
import { essaim } from "../commands/commandLine";
import { Copyable } from "../shared/Copyable";
import { Dialog, openDialog } from "../shared/Dialog";
import { State } from "../shared/parts";
import { Reasons, Why } from "../shared/Problem";

const VALID_MS = 20_000; // twice the interval between checks
const LABELS = {
  no_master: "unknown", unknown: "unknown", majority: "no: majority", guest: "no: guests", operation: "no: busy",
  copy: "no: last copy",
};

interface StopCheck { ok: boolean; reasons: (Reason & { kind: keyof typeof LABELS })[] }

function useStopCheck(name: string) {
  return useResource<StopCheck>(url`/v1/members/${name}/ok-to-stop`, { on: MACHINE_EVENTS });
}

/** An answer that is stale, or was kept from an earlier visit, must not read as a yes. */
function Verdict({ name }: { name: string }) {
  const { data, error, fetched = 0 } = useStopCheck(name);
  if (error) return <State tone="warn">unknown</State>;
  if (!data || Date.now() - fetched > VALID_MS) return <State tone="idle">checking…</State>;
  if (data.ok) return <State tone="good">yes</State>;
  const kind = data.reasons.find((reason) => reason.kind !== "guest")?.kind ?? "guest"; // Guests are the usual case.
  return <State tone={kind === "guest" ? "idle" : "warn"}>{LABELS[kind]}</State>;
}

function Details({ name }: { name: string }) {
  const { data, error } = useStopCheck(name);
  return <Dialog title={`Can ${name} be stopped?`}>
    <Verdict name={name} />
    {error ? <Why refusal={error} /> : <Reasons reasons={data?.reasons ?? []} />}
    <p>The answer assumes that all other nodes stay up. To wait for a yes:</p>
    <Copyable text={essaim(["node", "ok-to-stop", name, "--wait"])} />
  </Dialog>;
}

export function OkToStop({ name, onDemand }: { name: string; onDemand: boolean }) {
  return <button type="button" class="plain" title={`Can ${name} be stopped?`}
    onClick={() => openDialog(<Details name={name} />)}>{onDemand ? "Check…" : <Verdict name={name} />}</button>;
}
