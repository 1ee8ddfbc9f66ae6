// Every page but the overview. They are a separate script, which keeps the first view small.
import { CommandsPage } from "../commands/CommandsPage";
import { ConsoleWindow } from "../console/Console";
import { DrbdPage } from "../drbd/DrbdPage";
import { MachinePage } from "../machines/MachinePage";
import { MachinesPage } from "../machines/MachinesPage";
import { NetworksPage } from "../nodes/NetworksPage";
import { NodePage } from "../nodes/NodePage";
import { NodesPage } from "../nodes/NodesPage";
import { SettingsPage } from "../nodes/SettingsPage";
import { JobsPage } from "../operations/JobsPage";
import { AuditPage, OperationPage, OperationsPage } from "../operations/OperationsPage";
import { Empty, Page } from "../shared/parts";
import { BackupsPage } from "../storage/BackupsPage";
import { StoragePage, StoragesPage } from "../storage/StoragePage";
import { UsersPage } from "../users/UsersPage";

export function OtherPage({ parts: [section, name, tab] }: { parts: string[] }) {
  switch (section) {
  case "console": return <ConsoleWindow name={name ?? ""} kind={tab === "serial" ? tab : "vnc"} />;
  case "machines": return name ? <MachinePage name={name} tab={tab} /> : <MachinesPage />;
  case "nodes": return name ? <NodePage name={name} tab={tab} /> : <NodesPage />;
  case "storage": return name ? <StoragePage name={name} /> : <StoragesPage />;
  case "networks": return <NetworksPage />;
  case "backups": return <BackupsPage />;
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
