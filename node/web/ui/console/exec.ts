// `ct exec` on a terminal. The socket carries the frames of node/net/exec_stream.h.
import { dropSocket, openSocket, url } from "../api/request";
import type { Refusal } from "../api/types";
import { Store } from "../shared/store";
import { createTerminal } from "./terminal";

const HEADER_SIZE = 3, PAYLOAD_MAX = 16000;

/** `code` is null if the connection ended before the command. */
export type ExecState = { phase: "idle" | "connecting" | "connected" } | { phase: "ended"; code: number | null }
  | { phase: "failed"; refusal: Refusal };

/** It never repeats a command by itself. The terminal and its scrollback outlast each one. */
export class Exec extends Store<ExecState> {
  private socket?: WebSocket;
  private received = new Uint8Array();
  private screen;

  constructor(private name: string, element: HTMLElement) {
    super({ phase: "idle" });
    this.screen = createTerminal(element, (bytes) => {
      for (let at = 0; at < bytes.length; at += PAYLOAD_MAX) this.send("i", bytes.subarray(at, at + PAYLOAD_MAX));
    });
    this.screen.terminal.onResize(() => this.sendSize());
  }

  run(words: string[]): void {
    const { terminal } = this.screen, { rows, cols } = terminal;
    const path = url`/v1/containers/${this.name}/exec?term=xterm-256color&rows=${rows}&columns=${cols}`;
    dropSocket(this.socket);
    this.received = new Uint8Array();
    this.set({ phase: "connecting" });
    const socket = this.socket = openSocket(path + words.map((word) => url`&command=${word}`).join(""), {
      ready: () => {
        socket.onmessage = (message: MessageEvent<ArrayBuffer>) => this.receive(new Uint8Array(message.data));
        socket.onclose = () => this.end(null);
        this.set({ phase: "connected" });
        this.sendSize();
        if (!document.activeElement?.closest("dialog, .menu")) terminal.focus();
      },
      refused: (refusal) => this.set({ phase: "failed", refusal }),
    });
  }

  /** A command that still runs gets SIGHUP. */
  end(code: number | null): void {
    dropSocket(this.socket);
    this.set({ phase: "ended", code });
    // This leaves the alternate screen and the other modes that a full-screen program may have set.
    if (this.screen.terminal.buffer.active.type === "alternate") this.screen.terminal.write("\x1b[?1049l");
    this.screen.terminal.write("\x1b[!p\r\n");
  }

  stop(): void {
    dropSocket(this.socket);
    this.screen.dispose();
  }

  private send(kind: string, payload: Uint8Array): void {
    if (this.value.phase !== "connected") return;
    this.socket?.send(Uint8Array.of(kind.charCodeAt(0), payload.length >> 8, payload.length, ...payload));
  }

  private sendSize(): void {
    const { rows, cols } = this.screen.terminal;
    this.send("w", Uint8Array.of(rows >> 8, rows, cols >> 8, cols));
  }

  private receive(more: Uint8Array): void {
    let rest = new Uint8Array(this.received.length + more.length);
    rest.set(this.received);
    rest.set(more, this.received.length);
    while (rest.length >= HEADER_SIZE) {
      const header = new DataView(rest.buffer, rest.byteOffset), end = HEADER_SIZE + header.getUint16(1);
      if (rest.length < end) break;
      const kind = String.fromCharCode(header.getUint8(0)), payload = rest.subarray(HEADER_SIZE, end);
      if (kind === "x") return this.end(payload[0] ?? null);
      if (kind === "o" || kind === "e") this.screen.terminal.write(payload);
      rest = rest.subarray(end);
    }
    this.received = rest;
  }
}
