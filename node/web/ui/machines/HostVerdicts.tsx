// A choice of hosts, each with the verdict of a dry run.
import { useEffect, useState } from "preact/hooks";
import type { Args, Command } from "../api/types";
import { dryRun, TYPING_PAUSE_MS, type Verdict } from "../commands/run";
import { compareText } from "../shared/format";
import { State } from "../shared/parts";
import { ResultText, Why } from "../shared/Problem";

const AT_ONCE = 4; // The daemon prepares 32 commands at once, for all users.

export type Verdicts = Record<string, Verdict | undefined>;

/** The verdict on `args` with each host as the parameter `key`. Null arguments ask nothing. */
export function useHostVerdicts(command: Command, args: Args | null, key: string, hosts: string[]): Verdicts {
  const [known, setKnown] = useState<{ asked: string; verdicts: Verdicts }>();
  const asked = JSON.stringify([args, hosts]);
  useEffect(() => {
    const [given, queue] = JSON.parse(asked) as [Args | null, string[]];
    if (!given) return undefined;
    let wanted = true, verdicts: Verdicts = {};
    const work = async () => {
      for (let host; wanted && (host = queue.shift()) !== undefined;) {
        const verdict = await dryRun(command, { ...given, [key]: host || undefined });
        verdicts = { ...verdicts, [host]: verdict };
        if (wanted) setKnown({ asked, verdicts });
      }
    };
    const timer = setTimeout(() => Array.from({ length: AT_ONCE }, work), TYPING_PAUSE_MS);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [command, key, asked]);
  return known?.asked === asked ? known.verdicts : {};
}

/** The first host that passes, once all before it are known to fail. */
export function firstPossible(hosts: string[], verdicts: Verdicts): string | undefined {
  const first = hosts.find((host) => !verdicts[host]?.refusal);
  return first !== undefined && verdicts[first] ? first : undefined;
}

export function hostNames(hosts: { name: string }[]): string[] {
  return hosts.map(({ name }) => name).sort(compareText);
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
    {hosts.map((host) => {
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
