// noVNC comes without types. This is the part of its docs/API.md that vnc.ts uses.
declare module "@novnc/novnc" {
  export default class RFB extends EventTarget {
    constructor(target: HTMLElement, channel: WebSocket);
    scaleViewport: boolean;
    background: string;
    disconnect(): void;
    focus(options?: FocusOptions): void;
    sendCredentials(credentials: { password: string }): void;
    sendKey(keysym: number, code: string, down: boolean): void;
  }
}
