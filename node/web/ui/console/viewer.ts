// What the two kinds of console have in common. Each is a separate script, which loads when it is first needed.
import { preference } from "../shared/store";
import { guessLayout, type Key } from "./layouts";

export type ConsoleKind = "vnc" | "serial";

export interface Viewer {
  /** Takes over an open socket, and calls `closed` once when it ends. */
  attach(socket: WebSocket, closed: (problem?: string) => void): void;
  focus(): void;
  paste(text: string): Promise<void>;
  /** Presses keys together. Only a screen has this. */
  press?: (chord: Key[]) => void;
  dispose(): void;
}

export const guestLayout = preference("guest-layout", guessLayout());
/** "yes" sends the characters that the user types, instead of the positions of the keys. */
export const translateKeys = preference("translate-keys", "");

/** Ctrl-] moves the focus out of a console, as it ends `essaim vm console`. */
export function isLeaveKey(event: KeyboardEvent): boolean {
  return event.ctrlKey && !event.altKey && (event.key === "]" || event.code === "BracketRight");
}
