import RFB from "@novnc/novnc";
import { sleep } from "../shared/store";
import { ALT_GR, chordsOf, CONTROL, type Key, SHIFT } from "./layouts";
import { guestLayout, isLeaveKey, translateKeys, type Viewer } from "./viewer";

const KEY_EVENT_MS = 12; // QEMU passes on one key event every 10 ms, and drops them when its queue is full.

class Screen implements Viewer {
  private rfb?: RFB;
  private listeners = new AbortController();

  constructor(private element: HTMLElement) {
    element.addEventListener("keydown", (event) => this.intercept(event),
      { capture: true, signal: this.listeners.signal });
  }

  attach(socket: WebSocket, closed: (problem?: string) => void): void {
    const rfb = this.rfb = new RFB(this.element, socket);
    let problem: string | undefined;
    rfb.scaleViewport = true;
    rfb.background = "transparent";
    rfb.addEventListener("credentialsrequired", () => {
      const password = prompt("This machine's screen has a VNC password:");
      if (password !== null) return rfb.sendCredentials({ password });
      problem = "The screen needs its VNC password.";
      rfb.disconnect();
    });
    rfb.addEventListener("securityfailure", () => problem = "The machine refused the VNC password.");
    rfb.addEventListener("disconnect", () => {
      this.rfb = undefined;
      closed(problem);
    });
  }

  focus(): void {
    this.rfb?.focus({ preventScroll: true });
  }

  press = (chord: Key[]): void => {
    for (const key of chord) this.rfb?.sendKey(...key, true);
    for (const key of [...chord].reverse()) this.rfb?.sendKey(...key, false);
  };

  async paste(text: string): Promise<void> {
    const { rfb } = this;
    for (const chord of [...text].flatMap((character) => chordsOf(guestLayout.value, character) ?? [])) {
      if (!rfb || rfb !== this.rfb) throw new Error("The console closed before the whole text was typed.");
      this.press(chord);
      await sleep(2 * chord.length * KEY_EVENT_MS);
    }
  }

  dispose(): void {
    this.listeners.abort();
    this.rfb?.disconnect();
  }

  private release(...keys: Key[]): void {
    for (const key of keys) this.rfb?.sendKey(...key, false);
  }

  private intercept(event: KeyboardEvent): void {
    if (isLeaveKey(event)) {
      event.stopPropagation();
      return this.release(CONTROL, [0xffe4, "ControlRight"]);
    }
    const shortcut = (event.ctrlKey || event.altKey || event.metaKey) && !event.getModifierState("AltGraph");
    if (!translateKeys.value || shortcut) return;
    const chords = event.key === "Dead" ? [] : event.key.length === 1 && chordsOf(guestLayout.value, event.key);
    if (!chords) return;
    event.preventDefault();
    event.stopPropagation();
    // noVNC has passed on the modifiers that the user holds, but the guest's layout may need others.
    this.release(SHIFT, [0xffe2, "ShiftRight"], ALT_GR);
    chords.forEach(this.press);
  }
}

export function createViewer(element: HTMLElement): Viewer {
  return new Screen(element);
}
