import { useEffect } from "preact/hooks";
import type { Session } from "../api/types";
import { Action } from "../commands/Action";
import { CreateDialog } from "../machines/CreateDialog";
import { openDialog } from "../shared/Dialog";
import { Icon } from "../shared/Icon";
import { Menu } from "../shared/Menu";
import { preference, useStore } from "../shared/store";
import { PasswordDialog } from "../users/PasswordDialog";
import { logOut, setUpTotp } from "../users/sessionActions";
import type { TotpSession } from "../users/totp";
import { Search } from "./Search";

const THEMES = { system: "Theme of the system", light: "Light theme", dark: "Dark theme" };
const theme = preference("theme", "system");
const applyTheme = () => document.documentElement.setAttribute("data-theme", theme.value);
applyTheme();
theme.watch(applyTheme);

function searchOnKey(event: KeyboardEvent): void {
  const target = event.target as Element;
  if (target.closest(".screen, dialog")) return;
  const slash = event.key === "/" && !target.closest("input:not([type=checkbox]), textarea, select");
  if (!slash && !(event.key === "k" && (event.ctrlKey || event.metaKey))) return;
  event.preventDefault();
  openDialog(<Search />);
}

function UserMenu({ user }: { user: TotpSession }) {
  const current = useStore(theme);
  return <Menu label={user.user} icon="user" text>
    <p class="muted">Role {user.role}{user.tag && `, for the tag ${user.tag}`}</p>
    {user.totp === "on" && <p class="muted">TOTP is on</p>}
    <hr />
    {Object.entries(THEMES).map(([key, title]) =>
      <button key={key} aria-pressed={key === current} onClick={() => theme.set(key)}>{title}</button>)}
    <hr />
    {user.has_password && <button onClick={() => openDialog(<PasswordDialog />)}>Change password…</button>}
    {user.totp && user.totp !== "on" && <button onClick={setUpTotp}>Set up TOTP…</button>}
    <a href="licences.txt" target="_blank">Licences</a>
    <button onClick={logOut}>Log out</button>
  </Menu>;
}

export function TopBar({ user, toggleDrawer }: { user: Session; toggleDrawer: () => void }) {
  useEffect(() => {
    addEventListener("keydown", searchOnKey);
    return () => removeEventListener("keydown", searchOnKey);
  }, []);
  return <header class="top-bar">
    <button class="plain drawer-button" aria-label="Navigation" onClick={toggleDrawer}><Icon name="menu" /></button>
    <a class="brand" href="#/"><img src="icon.svg" alt="" />essaim<small>on {user.node}</small></a>
    <button class="search-button" aria-label="Search" onClick={() => openDialog(<Search />)}>
      <Icon name="search" /><span class="label">Search machines, nodes and commands</span><kbd>/</kbd>
    </button>
    <div class="actions">
      <Action command="vm create" label="Create machine" icon="plus" look="primary"
        dialog={(command) => <CreateDialog command={command} />} />
      <UserMenu user={user} />
    </div>
  </header>;
}
