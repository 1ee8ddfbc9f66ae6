import { Store } from "../shared/store";
import { dropSocket, openSocket } from "./request";
import { patchResource, refreshResources } from "./resources";
import type { ClusterEvent, Machines, Refusal } from "./types";

const RETRY_MS = 2000;

export const lastEvent = new Store<ClusterEvent | null>(null);

/** Why this tab gets no events. */
export const eventsFailure = new Store<Refusal | undefined>(undefined);

/** A long list takes time to fetch, so a machine's new state is shown from the event itself. */
function patchMachines({ vm, change }: ClusterEvent): void {
  if (!vm || change !== "changed") return;
  patchResource<Machines>("/v1/vms", (list) => ({
    ...list,
    vms: list.vms.map((row) => row.uuid === vm.uuid && row.node === vm.node ? { ...row, ...vm } : row),
  }));
}

function receive(message: MessageEvent<string>): void {
  const { event } = JSON.parse(message.data) as { event?: ClusterEvent };
  if (!event) return;
  patchMachines(event);
  const { type, operation } = event;
  refreshResources(type === "start" || type === "missed" ? undefined : `${type} ${operation?.noun ?? ""}`);
  lastEvent.set(event);
}

/** Keeps the cache current until the returned function is called. */
export function watchEvents(): () => void {
  let socket: WebSocket, timer = 0;
  const retry = () => {
    refreshResources("master-change"); // This finds out whether the session or the node is gone.
    timer = setTimeout(connect, RETRY_MS);
  };
  const connect = () => {
    socket = openSocket("/v1/watch/events", {
      ready() {
        eventsFailure.set(undefined);
        socket.onmessage = receive;
        socket.onclose = retry;
      },
      refused(refusal) {
        eventsFailure.set(refusal);
        retry();
      },
    });
  };
  connect();
  return () => {
    clearTimeout(timer);
    dropSocket(socket);
    eventsFailure.set(undefined);
  };
}
