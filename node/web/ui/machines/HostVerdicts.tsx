// A choice of hosts, each with the verdict of a dry run.
import { useState } from "preact/hooks";
import { useHosts, useMachines } from "../api/cluster";
import type { Args, Command, Member } from "../api/types";
import { useDryRuns, type Verdict, type Verdicts } from "../commands/dryRun";
import { compareText, groupBy } from "../shared/format";
import { State } from "../shared/parts";
import { ResultText, Why } from "../shared/Problem";
import { isAlive } from "./guests";

/** The verdict on `args` with each host as the parameter `key`. Null arguments ask nothing. */
export function useHostVerdicts(command: Command, args: Args | null, key: string, hosts: string[]): Verdicts {
  return useDryRuns(command, args ? hosts.map((host) => [host, { ...args, [key]: host }]) : []);
}

/** The first host that passes, once all before it are known to fail. */
export function firstPossible(hosts: string[], verdicts: Verdicts): string | undefined {
  const first = hosts.find((host) => !verdicts[host]?.refusal);
  return first !== undefined && verdicts[first] ? first : undefined;
}

/** The hosts, beginning with the one whose guests had the least memory when the dialog opened. Silent ones are last. */
export function useHostsByLoad(): string[] {
  const [running] = useState(groupBy(useMachines().data?.vms.filter(isAlive) ?? [], ({ node }) => node));
  const load = (host: string) => (running.get(host) ?? []).reduce((sum, { memory }) => sum + memory, 0);
  const silence = ({ state }: Member) => Number(state !== "reachable");
  return useHosts().sort((a, b) => silence(a) - silence(b) || load(a.name) - load(b.name) ||
    compareText(a.name, b.name)).map(({ name }) => name);
}

function Details({ verdict }: { verdict: Verdict }) {
  if (!verdict.refusal) return <ResultText text={verdict.plan} />;
  return verdict.refusal.why ? <Why refusal={verdict.refusal} /> : <>{verdict.refusal.what}</>;
}

export function HostVerdicts({ legend, hosts, verdicts, chosen, choose, waiting }: {
  legend: string; hosts: string[]; verdicts: Verdicts; chosen: string | undefined; choose: (host: string) => void;
  /** What the user must do before the hosts are asked. */
  waiting?: string | false;
}) {
  return <fieldset class="choices">
    <legend>{legend}</legend>
    {[...hosts].sort(compareText).map((host) => {
      const verdict = verdicts[host];
      return <label key={host}>
        <input type="radio" name="host" value={host} checked={host === chosen} onChange={() => choose(host)} />
        <strong>{host}</strong>
        <State tone={!verdict ? "idle" : verdict.refusal ? "bad" : "good"}>
          {waiting || (!verdict ? "checking…" : verdict.refusal ? "refused" : "possible")}
        </State>
        {verdict && <div class="details"><Details verdict={verdict} /></div>}
      </label>;
    })}
  </fieldset>;
}
