// Keeps a viewer connected to a guest's console, wherever the guest runs.
import { dropSocket, openSocket, url } from "../api/request";
import type { Refusal } from "../api/types";
import { Store } from "../shared/store";
import type { ConsoleKind, Viewer } from "./viewer";

const RETRY_MS = 500, RETRY_MAX_MS = 3000;
// The host may take a moment to notice that this page's previous connection has ended. After these attempts the page
// stops, so that it does not grab the console when another viewer's connection breaks in a migration.
const IN_USE_TRIES = 3;

export type ConsoleState =
  { phase: "connecting" | "connected" | "in use" } | { phase: "retrying" | "failed"; refusal: Refusal };

export class Connection extends Store<ConsoleState> {
  private socket?: WebSocket;
  private timer = 0;
  private failures = 0;
  private inUse = 0;
  private stopped = false;
  private wanted = false;

  constructor(private name: string, private kind: ConsoleKind, readonly viewer: Viewer) {
    super({ phase: "connecting" });
  }

  /** An open connection is left alone, because a migrating guest can be listed as off for a moment. */
  want(wanted: boolean): void {
    const begins = wanted && !this.wanted;
    this.wanted = wanted;
    if (begins && this.value.phase !== "connected" && this.value.phase !== "in use") this.connect();
  }

  connect(takeOver = false): void {
    clearTimeout(this.timer);
    dropSocket(this.socket);
    const path = url`/v1/vms/${this.name}/console?kind=${this.kind}` + (takeOver ? "&take_over=true" : "");
    const socket = this.socket = openSocket(path, {
      ready: () => {
        this.failures = this.inUse = 0;
        this.viewer.attach(socket, (problem) => this.closed(problem));
        this.set({ phase: "connected" });
      },
      refused: (refusal) => this.refused(refusal),
    });
  }

  stop(): void {
    this.stopped = true;
    clearTimeout(this.timer);
    this.viewer.dispose();
    this.socket?.close(); // Its handlers stay, because noVNC waits for the close.
  }

  private closed(problem?: string): void {
    if (problem) this.set({ phase: "failed", refusal: { code: "failed", what: problem, why: "" } });
    else this.retry({ phase: "connecting" });
  }

  private refused(refusal: Refusal): void {
    if (refusal.code === "permission_denied") return this.set({ phase: "failed", refusal });
    if (refusal.code !== "console_in_use") return this.retry({ phase: "retrying", refusal });
    if (++this.inUse < IN_USE_TRIES) this.retry({ phase: "in use" });
    else this.set({ phase: "in use" });
  }

  private retry(state: ConsoleState): void {
    if (this.stopped) return;
    this.set(state);
    this.timer = setTimeout(() => this.wanted && this.connect(), Math.min(RETRY_MS * ++this.failures, RETRY_MAX_MS));
  }
}
