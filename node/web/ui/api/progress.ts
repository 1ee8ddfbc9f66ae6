// Only the master and the node that runs an operation know its progress. Other nodes pass it on through a WebSocket.
import { useEffect } from "preact/hooks";
import { Store, useStore } from "../shared/store";
import { dropSocket, openSocket, url } from "./request";
import type { Operation } from "./types";

const WATCHES_MAX = 2; // They count against the account's share.
const WORTH_MS = 700; // Most operations have ended by then.

type Progress = Pick<Operation, "progress" | "phase" | "waits" | "undoing" | "done_bytes" | "total_bytes">;
interface Report extends Progress { step: number; steps: number }

const known = new Store<Record<number, Progress | undefined>>({});
const sockets = new Map<number, WebSocket>();

function record(number: number, message: MessageEvent<string>): void {
  const { event } = JSON.parse(message.data) as { event?: Report };
  if (!event) return;
  const { phase, waits, undoing, done_bytes = 0, total_bytes, step, steps } = event;
  const progress = total_bytes ? done_bytes / total_bytes : steps ? step / steps : undefined;
  known.set({ ...known.value, [number]: { phase, waits, undoing, done_bytes, total_bytes, progress } });
}

function forget(number: number): void {
  dropSocket(sockets.get(number));
  sockets.delete(number);
  known.set(Object.fromEntries(Object.entries(known.value).filter(([key]) => Number(key) !== number)));
}

/** A refused watch stays in the map, so it is not tried again. A broken one is opened again with the next list. */
function watch(number: number): void {
  const socket = openSocket(url`/v1/operations/${number}/result`, {
    ready() {
      socket.onmessage = (message: MessageEvent<string>) => record(number, message);
      socket.onclose = () => forget(number);
    },
    refused: ({ code }) => code === "no_answer" && forget(number),
  });
  sockets.set(number, socket);
}

/** Watches the newest of these operations, because a workflow's children are newer than their parent. */
export function useProgressWatches(open: Operation[] | undefined): void {
  useEffect(() => {
    const wanted = (open ?? []).filter(({ phase, age_ms = 0 }) => phase === undefined && Math.abs(age_ms) > WORTH_MS)
      .slice(-WATCHES_MAX).map(({ operation }) => operation ?? 0);
    [...sockets.keys()].filter((number) => !wanted.includes(number)).forEach(forget);
    wanted.filter((number) => !sockets.has(number)).forEach(watch);
  }, [open]);
  useEffect(() => () => [...sockets.keys()].forEach(forget), []);
}

export function useProgress(operation: Operation | undefined): Progress {
  return useStore(known)[operation?.operation ?? 0] ?? operation ?? {};
}
