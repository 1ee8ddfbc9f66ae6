import type { ComponentChildren } from "preact";
import { useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useCommands } from "../api/cluster";
import { watchEvents } from "../api/events";
import { refusalOf, session } from "../api/request";
import { forgetResources, useResource } from "../api/resources";
import type { Session } from "../api/types";
import { CommandsPage } from "../commands/CommandsPage";
import { ConsoleWindow } from "../console/Console";
import { DrbdPage } from "../drbd/DrbdPage";
import { MachinePage } from "../machines/MachinePage";
import { MachinesPage } from "../machines/MachinesPage";
import { NodePage } from "../nodes/NodePage";
import { NodesPage } from "../nodes/NodesPage";
import { SettingsPage } from "../nodes/SettingsPage";
import { JobsPage } from "../operations/JobsPage";
import { AuditPage, OperationPage, OperationsPage } from "../operations/OperationsPage";
import { OverviewPage } from "../overview/OverviewPage";
import { closeDialog, DialogHost } from "../shared/Dialog";
import { type Children, Empty, Page } from "../shared/parts";
import { Problem } from "../shared/Problem";
import { route } from "../shared/route";
import { useStore } from "../shared/store";
import { dismissToasts, Toasts } from "../shared/toasts";
import { StoragePage, StoragesPage } from "../storage/StoragePage";
import { UsersPage } from "../users/UsersPage";
import { Banner } from "./Banner";
import { Login } from "./Login";
import { Sidebar } from "./Sidebar";
import { TaskBar } from "./TaskBar";
import { TopBar } from "./TopBar";

function pageAt([section = "", name, tab]: string[]): ComponentChildren {
  switch (section) {
  case "": return <OverviewPage />;
  case "machines": return name ? <MachinePage name={name} tab={tab} /> : <MachinesPage />;
  case "nodes": return name ? <NodePage name={name} /> : <NodesPage />;
  case "storage": return name ? <StoragePage name={name} /> : <StoragesPage />;
  case "drbd": return <DrbdPage />;
  case "operations": return name ? <OperationPage number={name} /> : <OperationsPage />;
  case "jobs": return <JobsPage />;
  case "audit": return <AuditPage />;
  case "users": return <UsersPage />;
  case "settings": return <SettingsPage />;
  case "commands": return <CommandsPage />;
  default: return <Page title="No such page"><Empty><a href="#/">Go to the overview</a></Empty></Page>;
  }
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
    <Guarded key={parts.slice(0, 2).join("/")}>{pageAt(parts)}</Guarded>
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
  const [section, name, kind] = parts;
  return <>
    {section === "console" && name ? <ConsoleWindow name={name} kind={kind === "serial" ? kind : "vnc"} />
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
