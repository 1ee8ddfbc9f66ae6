import { useEffect, useState } from "preact/hooks";
import { useMembers } from "../api/cluster";
import { refusalOf } from "../api/request";
import type { Args, Command, Outcome, Refusal } from "../api/types";
import { sleep } from "../shared/store";
import { send } from "./run";

const TYPING_PAUSE_MS = 350;
const AGAIN_MS = 5000; // A refusal is checked again, because its reason may pass or be fixed meanwhile.
const AT_ONCE = 4; // The daemon prepares 32 commands at once, for all users.

/** What `vm import` has read. */
export type Imported = { format?: string } &
  Partial<Record<"disks" | "network_cards", { device: string; source?: string; bridge?: string }[]>>;
export type Verdict = { confirm?: string; guest?: Imported } &
  ({ plan: string; refusal?: undefined } | { plan?: undefined; refusal: Refusal });
export type Verdicts = Record<string, Verdict | undefined>;

async function dryRun(command: Command, args: Args): Promise<Verdict> {
  try {
    const { text = "", guest, confirm } = await send<Partial<Outcome>>(command, { ...args, dry_run: true });
    return { plan: guest ? `${text}\n${guest.report}` : text, confirm, guest: guest as Imported | undefined };
  } catch (error) {
    return { refusal: refusalOf(error) };
  }
}

/** The verdict on each named set of arguments, once the user pauses. A verdict on older arguments is never shown. */
export function useDryRuns(command: Command, variants: [string, Args][]): Verdicts {
  const [known, setKnown] = useState<{ asked: string; verdicts: Verdicts }>();
  // All verdicts are outdated when a member fails, returns or is evacuated.
  const unwell = useMembers().data?.filter(({ state, mark }) => state !== "reachable" || mark).map(({ name }) => name);
  const asked = JSON.stringify({ variants, unwell });
  useEffect(() => {
    let wanted = true, verdicts: Verdicts = {};
    const work = async (queue: [string, Args][]) => {
      for (let next; wanted && (next = queue.shift());) {
        const verdict = await dryRun(command, next[1]);
        verdicts = { ...verdicts, [next[0]]: verdict };
        if (wanted) setKnown({ asked, verdicts });
      }
    };
    const rounds = async (open: [string, Args][]) => {
      for (let pause = TYPING_PAUSE_MS; wanted && open.length > 0; pause = AGAIN_MS) {
        await sleep(pause);
        const queue = [...open];
        await Promise.all(Array.from({ length: AT_ONCE }, () => work(queue)));
        open = open.filter(([name]) => verdicts[name]?.refusal);
      }
    };
    void rounds((JSON.parse(asked) as { variants: [string, Args][] }).variants);
    return () => wanted = false;
  }, [command, asked]);
  return known?.asked === asked ? known.verdicts : {};
}

/** Null arguments ask nothing. */
export function useDryRun(command: Command, args: Args | null): Verdict | undefined {
  return useDryRuns(command, args ? [["only", args]] : []).only;
}
