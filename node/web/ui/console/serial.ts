import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { isLeaveKey, type Viewer } from "./viewer";

/** The terminal and its scrollback outlast each connection. */
export function createViewer(element: HTMLElement): Viewer {
  const terminal = new Terminal({
    fontFamily: getComputedStyle(element).getPropertyValue("--mono"), fontSize: 14, scrollback: 5000,
    lineHeight: 1.15, cursorBlink: true, theme: { background: "#0b0d10" },
  });
  const fit = new FitAddon(), observer = new ResizeObserver(() => fit.fit());
  let current: WebSocket | undefined;
  const send = (bytes: Uint8Array) => current?.readyState === WebSocket.OPEN && current.send(bytes);
  terminal.loadAddon(fit);
  terminal.open(element);
  terminal.attachCustomKeyEventHandler((event) => !isLeaveKey(event));
  terminal.onData((text) => send(new TextEncoder().encode(text)));
  terminal.onBinary((text) => send(Uint8Array.from(text, (byte) => byte.charCodeAt(0))));
  terminal.write("\x1b[2mPress Enter if the guest shows no prompt.\x1b[0m\r\n");
  observer.observe(element);
  return {
    attach(socket, closed) {
      current = socket;
      socket.onmessage = (message: MessageEvent<ArrayBuffer>) => terminal.write(new Uint8Array(message.data));
      socket.onclose = () => closed();
    },
    focus: () => terminal.focus(),
    paste: (text) => Promise.resolve(terminal.paste(text)),
    dispose() {
      observer.disconnect();
      terminal.dispose();
    },
  };
}
