import { lastEvent } from "./events";
import { refusalOf, request, session, url } from "./request";
import type { Operation } from "./types";

const POLL_MS = 3000; // in case an event is missed
const NOT_FOUND_MAX = 10; // This node's copy of the ledger can be behind the master's.

export function hasEnded(operation: { state: string }): boolean {
  return !["open", "queued", "running", "cancelling"].includes(operation.state);
}

function nextChange(number: number): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      unwatch();
      resolve();
    };
    const timer = setTimeout(done, POLL_MS);
    const unwatch = lastEvent.watch(() => lastEvent.value?.operation?.operation === number && done());
  });
}

/** Waits through lost connections and changes of master. The state is "unknown" if the session ends first. */
export async function operationEnd(number: number): Promise<Pick<Operation, "state" | "text">> {
  for (let missing = 0; session.value && missing < NOT_FOUND_MAX;) {
    const change = nextChange(number);
    try {
      const operation = await request<Operation>("GET", url`/v1/operations/${number}`);
      if (hasEnded(operation)) return operation;
    } catch (error) {
      if (refusalOf(error).code === "operation_not_found") missing++;
    }
    await change;
  }
  return { state: "unknown", text: `The page lost track of operation ${number}. The audit log has its result.` };
}
