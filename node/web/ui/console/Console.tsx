import { useEffect, useRef, useState } from "preact/hooks";
import { refusalOf } from "../api/request";
import type { Machine } from "../api/types";
import { useWhyNot } from "../commands/run";
import { Power } from "../machines/actions";
import { type Guest, isAlive, isContainer, MachineState, mainRow, useGuests } from "../machines/guests";
import { openDialog } from "../shared/Dialog";
import { capital } from "../shared/format";
import { Icon } from "../shared/Icon";
import { Menu } from "../shared/Menu";
import { type Children, Empty, State } from "../shared/parts";
import { Await, Why } from "../shared/Problem";
import { go, link } from "../shared/route";
import { useStore } from "../shared/store";
import { Connection, type ConsoleState } from "./connection";
import { ALT, CONTROL, type Key } from "./layouts";
import { LayoutChoice, PasteDialog } from "./PasteDialog";
import { type ConsoleKind, isLeaveKey, translateKeys } from "./viewer";

const CTRL_ALT_DEL: Key[] = [CONTROL, ALT, [0xffff, "Delete"]];
const CHORDS: [string, Key[]][] = [
  ...[1, 2, 3, 4, 7].map((n): [string, Key[]] => [`Ctrl-Alt-F${n}`, [CONTROL, ALT, [0xffbd + n, `F${n}`]]]),
  ["Alt-Tab", [ALT, [0xff09, "Tab"]]], ["Alt-F4", [ALT, [0xffc1, "F4"]]],
  ["Windows key", [[0xffeb, "MetaLeft"]]], ["Escape", [[0xff1b, "Escape"]]],
];

/** A container has no screen. */
export function defaultConsole(machine: Machine): ConsoleKind {
  return isContainer(machine) ? "serial" : "vnc";
}

export function openConsoleWindow(name: string, kind: ConsoleKind): void {
  const address = link("console", name, kind);
  if (open(address, address, "width=1040,height=830") && location.hash.startsWith(link("machines", name) + "/")) {
    go("machines", name); // A console has one viewer, so this page lets go of it.
  }
}

function useConnection(name: string, kind: ConsoleKind, element: HTMLElement | null) {
  const [connection, setConnection] = useState<Connection>();
  const [state, setState] = useState<ConsoleState>({ phase: "connecting" });
  useEffect(() => {
    if (!element) return undefined;
    let made: Connection | undefined, gone = false;
    (kind === "vnc" ? import("./vnc") : import("./serial")).then(({ createViewer }) => {
      if (gone) return;
      const current = made = new Connection(name, kind, createViewer(element));
      current.watch(() => setState(current.value));
      setConnection(current);
    }).catch((error) => setState({ phase: "failed", refusal: { ...refusalOf(error), hint: "Reload the page." } }));
    return () => {
      gone = true;
      made?.stop();
    };
  }, [name, kind, element]);
  return { connection, state };
}

function Cover({ guest, state, denied, connection }: {
  guest: Guest; state: ConsoleState; denied: string | null; connection?: Connection;
}) {
  if (denied) return <p>{denied}</p>;
  if (!isAlive(guest)) return <><p>The machine is {guest.state}.</p><Power guest={guest} verb="start" /></>;
  if (state.phase === "in use") {
    return <>
      <p>Another viewer has this console.</p>
      <button class="primary" onClick={() => connection?.connect(true)}>Take over</button>
    </>;
  }
  if (!("refusal" in state)) return <p>Connecting…</p>;
  return <>
    <strong>{capital(state.refusal.what)}</strong><Why refusal={state.refusal} />
    {state.phase === "retrying" ? <p>Trying again…</p>
      : connection && <button onClick={() => connection.connect()}>Try again</button>}
  </>;
}

function Keys({ press, enabled }: { press: (chord: Key[]) => void; enabled: boolean }) {
  const translates = useStore(translateKeys) !== "";
  return <>
    <button disabled={!enabled} onClick={() => press(CTRL_ALT_DEL)}>Ctrl-Alt-Del</button>
    <Menu label="Keys" icon="keyboard" text>
      {CHORDS.map(([title, chord]) =>
        <button key={title} disabled={!enabled} onClick={() => press(chord)}>{title}</button>)}
      <hr />
      <button aria-pressed={translates} onClick={() => translateKeys.set(translates ? "" : "yes")}>
        My keyboard differs from the guest's
      </button>
    </Menu>
    {translates && <LayoutChoice />}
  </>;
}

export function Console({ guest, kind, children }: Children & { guest: Guest; kind: ConsoleKind }) {
  const frame = useRef<HTMLDivElement>(null), [element, setElement] = useState<HTMLElement | null>(null);
  const { connection, state } = useConnection(guest.name, kind, element), viewer = connection?.viewer;
  const denied = useWhyNot("operator", true, [guest]), wanted = !denied && isAlive(guest);
  const connected = state.phase === "connected";
  useEffect(() => connection?.want(wanted), [connection, wanted]);
  useEffect(() => {
    // A reconnection must not take the focus from a form, whose text would go to the guest.
    if (connected && !document.activeElement?.closest("dialog, input, select, .menu")) viewer?.focus();
  }, [connected, viewer]);
  const press = (chord: Key[]) => {
    viewer?.press?.(chord);
    setTimeout(() => viewer?.focus());
  };
  const leave = (event: KeyboardEvent) => {
    if (!isLeaveKey(event)) return;
    event.preventDefault();
    setTimeout(() => frame.current?.querySelector<HTMLElement>("button:enabled")?.focus());
  };
  const toggleFullScreen = () => {
    (document.fullscreenElement ? document.exitFullscreen() : frame.current?.requestFullscreen())
      ?.then(() => viewer?.focus(), console.warn);
  };
  return <div ref={frame} class="console" data-phase={state.phase}>
    <div class="toolbar">
      {children}
      <State tone={connected ? "good" : "idle"}>{connected ? "connected" : "not connected"}</State>
      <small class="muted wide">Ctrl-] releases the keyboard</small>
      <div class="actions">
        {kind === "vnc" && <Keys press={press} enabled={connected} />}
        <button disabled={!connected}
          onClick={() => viewer && openDialog(<PasteDialog viewer={viewer} />)}>Paste</button>
        {document.fullscreenEnabled &&
          <button aria-label="Full screen" title="Full screen"
            onClick={toggleFullScreen}><Icon name="expand" /></button>}
        {!children && <button class="wide" aria-label="Open in a window" title="Open in a window"
          onClick={() => openConsoleWindow(guest.name, kind)}><Icon name="window" /></button>}
      </div>
    </div>
    <div class="screen" onKeyDownCapture={leave}>
      <div ref={setElement} class={kind} />
      {!connected &&
        <div class="cover"><Cover guest={guest} state={state} denied={denied} connection={connection} /></div>}
    </div>
  </div>;
}

export function ConsoleWindow({ name, kind }: { name: string; kind: ConsoleKind }) {
  useEffect(() => {
    document.title = `${name} · console`;
  }, [name]);
  return <main class="console-window"><Await loaded={useGuests()}>{(guests) => {
    const guest = mainRow(guests, name), other = kind === "vnc" ? "serial" : "vnc";
    if (!guest) return <Empty>No machine is called {name}.</Empty>;
    return <Console key={`${name} ${kind}`} guest={guest} kind={kind}>
      <strong>{name}</strong><MachineState guest={guest} /><span class="muted">on {guest.node}</span>
      {defaultConsole(guest) === "vnc" &&
        <a href={link("console", name, other)}>{other === "vnc" ? "Screen" : "Serial console"}</a>}
    </Console>;
  }}</Await></main>;
}
