// A container's tab Shell: `ct exec` in the browser.
import { useEffect, useRef, useState } from "preact/hooks";
import { refusalOf } from "../api/request";
import { TextInput } from "../commands/fields";
import { useWhyNot } from "../commands/run";
import { Power } from "../machines/actions";
import { type Guest, isAlive } from "../machines/guests";
import { capital } from "../shared/format";
import { State } from "../shared/parts";
import { Why } from "../shared/Problem";
import type { Exec, ExecState } from "./exec";
import { isLeaveKey } from "./viewer";

const LOGIN_SHELL = "cd; if [ -x /bin/bash ]; then exec /bin/bash -l; fi; exec sh -l";

function useExec(name: string, element: HTMLElement | null) {
  const [exec, setExec] = useState<Exec>(), [state, setState] = useState<ExecState>({ phase: "idle" });
  useEffect(() => {
    if (!element) return undefined;
    let made: Exec | undefined, gone = false;
    import("./exec").then(({ Exec }) => {
      if (gone) return;
      const current = made = new Exec(name, element);
      current.watch(() => setState(current.value));
      setExec(current);
    }).catch((error) => setState({ phase: "failed", refusal: { ...refusalOf(error), hint: "Reload the page." } }));
    return () => {
      gone = true;
      made?.stop();
    };
  }, [name, element]);
  return { exec, state };
}

function Outcome({ state }: { state: ExecState }) {
  if (state.phase === "connected") return <State tone="good">running</State>;
  if (state.phase !== "ended") return <State tone="idle">not connected</State>;
  return <State tone={state.code === 0 ? "idle" : "warn"}>
    {state.code === null ? "disconnected without an exit code" : `exit code ${state.code}`}
  </State>;
}

function Cover({ guest, state, denied }: { guest: Guest; state: ExecState; denied: string | null }) {
  if (denied) return <p>{denied}</p>;
  if (!isAlive(guest)) return <><p>The container is {guest.state}.</p><Power guest={guest} verb="start" /></>;
  if ("refusal" in state) return <><strong>{capital(state.refusal.what)}</strong><Why refusal={state.refusal} /></>;
  return <p>{state.phase === "idle" ? "Open a shell, or run one command, as the container's root." : "Connecting…"}</p>;
}

export function Shell({ guest }: { guest: Guest }) {
  const form = useRef<HTMLFormElement>(null), [element, setElement] = useState<HTMLElement | null>(null);
  const { exec, state } = useExec(guest.name, element), [line, setLine] = useState("");
  const denied = useWhyNot("admin", true, [guest]), busy = state.phase === "connected" || state.phase === "connecting";
  const ready = exec !== undefined && !denied && isAlive(guest) && !busy;
  const run = (event: Event) => {
    event.preventDefault();
    if (ready) exec.run(["/bin/sh", "-c", line.trim() || LOGIN_SHELL]);
  };
  const leave = (event: KeyboardEvent) => {
    if (!isLeaveKey(event)) return;
    event.preventDefault();
    setTimeout(() => form.current?.querySelector("input")?.focus());
  };
  return <div class="console" data-phase={state.phase}>
    <form ref={form} class="toolbar" onSubmit={run}>
      <TextInput name="command" aria-label="Command" placeholder="Command" value={line} set={setLine} />
      <button type="submit" class="primary" disabled={!ready}>{line.trim() ? "Run" : "Open a shell"}</button>
      <Outcome state={state} />
      <small class="muted wide">Ctrl-] releases the keyboard</small>
      <div class="actions">
        <button type="button" disabled={!busy} onClick={() => exec?.end(null)}>Disconnect</button>
      </div>
    </form>
    <div class="screen" onKeyDownCapture={leave}>
      <div ref={setElement} class="serial" />
      {state.phase !== "connected" && state.phase !== "ended" &&
        <div class="cover"><Cover guest={guest} state={state} denied={denied} /></div>}
    </div>
  </div>;
}
