import { useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useCommands } from "../api/cluster";
import { watchEvents } from "../api/events";
import { refusalOf, session } from "../api/request";
import { forgetResources, useResource } from "../api/resources";
import type { Refusal, Session } from "../api/types";
import { OverviewPage } from "../overview/OverviewPage";
import { closeDialog, DialogHost } from "../shared/Dialog";
import type { Children } from "../shared/parts";
import { Problem } from "../shared/Problem";
import { route } from "../shared/route";
import { Store, useStore } from "../shared/store";
import { dismissToasts, Toasts } from "../shared/toasts";
import { Banner } from "./Banner";
import { Login } from "./Login";
import { Sidebar } from "./Sidebar";
import { TaskBar } from "./TaskBar";
import { TopBar } from "./TopBar";

const PRELOAD_MS = 3000;

const otherPages = new Store<{ module?: typeof import("./pages"); refusal?: Refusal }>({});

function loadOtherPages(): void {
  import("./pages").then((module) => otherPages.set({ module }),
    (error) => otherPages.set({ refusal: { ...refusalOf(error), hint: "Reload the page." } }));
}

function PageAt({ parts }: { parts: string[] }) {
  const { module, refusal } = useStore(otherPages), overview = parts.length === 0;
  useLayoutEffect(() => {
    const timer = setTimeout(loadOtherPages, overview ? PRELOAD_MS : 0);
    return () => clearTimeout(timer);
  }, [overview]);
  if (overview) return <OverviewPage />;
  return module ? <module.OtherPage parts={parts} /> : <Problem refusal={refusal} />;
}

/** A page that fails on an unexpected answer leaves the other pages usable. */
function Guarded({ children }: Children) {
  const [error] = useErrorBoundary(console.error) as [unknown, unknown];
  return error ? <Problem refusal={refusalOf(error)} /> : <>{children}</>;
}

const scrollPositions = new Map<string, number>();

function Content({ parts }: { parts: string[] }) {
  const element = useRef<HTMLElement>(null), address = parts.join("/");
  useLayoutEffect(() => element.current?.scrollTo(0, scrollPositions.get(address) ?? 0), [address]);
  return <main ref={element} tabIndex={-1}
    onScroll={(event) => scrollPositions.set(address, event.currentTarget.scrollTop)}>
    <Guarded key={parts.slice(0, 2).join("/")}><PageAt parts={parts} /></Guarded>
  </main>;
}

/** Keeps the session's role and read-only state current, and forgets its data when it ends. */
function useLiveSession(): void {
  const { data } = useResource<Session>("/v1/session",
    { on: /^master-/, everyMs: 15_000, moving: (user) => user.read_only });
  useCommands();
  useEffect(() => {
    if (data && session.value && JSON.stringify(data) !== JSON.stringify(session.value)) session.set(data);
  }, [data]);
  useLayoutEffect(() => {
    const stop = watchEvents();
    return () => {
      stop();
      forgetResources();
      closeDialog();
      dismissToasts();
    };
  }, []);
}

function Workspace({ user }: { user: Session }) {
  const parts = useStore(route), [drawer, setDrawer] = useState(false);
  useLiveSession();
  useEffect(() => setDrawer(false), [parts]);
  return <>
    {parts[0] === "console" ? <PageAt parts={parts} />
      : <div class={drawer ? "shell drawer-open" : "shell"}>
        <button class="skip" onClick={() => document.querySelector("main")?.focus()}>Skip to the page</button>
        <TopBar user={user} toggleDrawer={() => setDrawer(!drawer)} />
        <Sidebar user={user} parts={parts} />
        <div class="workspace" onPointerDown={() => setDrawer(false)}>
          <Banner user={user} /><Content parts={parts} /><TaskBar />
        </div>
      </div>}
    <DialogHost />
    <Toasts />
  </>;
}

export function App() {
  const user = useStore(session);
  if (user === undefined) return null;
  return user ? <Workspace key={user.user} user={user} /> : <Login />;
}
