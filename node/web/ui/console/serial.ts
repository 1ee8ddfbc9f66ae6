import { createTerminal } from "./terminal";
import type { Viewer } from "./viewer";

/** The terminal and its scrollback outlast each connection. */
export function createViewer(element: HTMLElement): Viewer {
  let current: WebSocket | undefined;
  const { terminal, dispose } =
    createTerminal(element, (bytes) => current?.readyState === WebSocket.OPEN && current.send(bytes));
  terminal.write("\x1b[2mPress Enter if the guest shows no prompt.\x1b[0m\r\n");
  return {
    attach(socket, closed) {
      current = socket;
      socket.onmessage = (message: MessageEvent<ArrayBuffer>) => terminal.write(new Uint8Array(message.data));
      socket.onclose = () => closed();
    },
    focus: () => terminal.focus(),
    paste: (text) => Promise.resolve(terminal.paste(text)),
    dispose,
  };
}
