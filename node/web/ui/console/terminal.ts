import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { isLeaveKey } from "./viewer";

/** A terminal that fills `element`, and passes what the user types to `send`. */
export function createTerminal(element: HTMLElement, send: (bytes: Uint8Array<ArrayBuffer>) => void) {
  const terminal = new Terminal({
    fontFamily: getComputedStyle(element).getPropertyValue("--mono"), fontSize: 14, scrollback: 5000,
    lineHeight: 1.15, cursorBlink: true, theme: { background: "#0b0d10" },
  });
  const fit = new FitAddon(), observer = new ResizeObserver(() => fit.fit());
  terminal.loadAddon(fit);
  terminal.open(element);
  fit.fit();
  terminal.attachCustomKeyEventHandler((event) => !isLeaveKey(event));
  terminal.onData((text) => send(new TextEncoder().encode(text)));
  terminal.onBinary((text) => send(Uint8Array.from(text, (byte) => byte.charCodeAt(0))));
  observer.observe(element);
  const dispose = () => {
    observer.disconnect();
    terminal.dispose();
  };
  return { terminal, dispose };
}
