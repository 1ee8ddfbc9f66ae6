import { useResource } from "../api/resources";
import type { ApiToken, User } from "../api/types";
import { Action } from "../commands/Action";
import { Copyable } from "../shared/Copyable";
import { time } from "../shared/format";
import { Menu } from "../shared/Menu";
import { Badge, Card, Fact, Facts, Note, Page } from "../shared/parts";
import { Await } from "../shared/Problem";
import { type Column, Table } from "../shared/Table";
import type { TotpUser } from "./totp";

const FRESHNESS = { everyMs: 4000 }; // Accounts have no events.

const COLUMNS: Column<User>[] = [
  { title: "Name", value: ({ name }) => name, cell: ({ name }) => <span class="name">{name}</span> },
  { title: "Role", value: ({ role }) => role },
  { title: "Machines", value: ({ tag }) => tag ?? "", cell: ({ tag }) => tag ? <>tag <Badge>{tag}</Badge></> : "all" },
  { title: "Created", value: ({ created }) => created, cell: ({ created }) => time(created), style: "wide" },
];

const TOTP_COLUMN: Column<TotpUser> = {
  title: "TOTP",
  value: ({ totp, locked }) => locked ? "locked" : totp ? "on" : "off",
  cell: ({ totp, locked }) => locked
    ? <span title="There were too many wrong codes. Set a new password."><Badge tone="bad">locked</Badge></span>
    : totp ? <Badge tone="good">on</Badge> : "off",
};

function EditRole({ path, account: { name, role, tag } }: { path: string; account: User }) {
  return <Action command={`PATCH ${path}/{name}`} label="Change role…" title={`Role of ${name}`} verb="Save"
    args={{ name }} fields={["role", "tag"]} current={{ role, tag: tag ?? "" }} />;
}

function Users() {
  return <Card title="Users"
    actions={<Action command="POST /v1/users" label="Add user" icon="plus" initial={{ role: "viewer" }} />}>
    <Await loaded={useResource<TotpUser[]>("/v1/users", FRESHNESS)}>{(users) =>
      <Table<TotpUser> name="users" rows={users} keyOf={({ name }) => name} columns={[...COLUMNS, TOTP_COLUMN,
        { title: "", style: "end", cell: (user) => <Menu label={`Actions for ${user.name}`}>
          <EditRole path="/v1/users" account={user} />
          <Action command="PATCH /v1/users/{name}" label="Set password…" title={`Password of ${user.name}`} verb="Save"
            args={{ name: user.name }} fields={["password"]} />
          <Action command="PATCH /v1/users/{name}" label="Reset TOTP…" title={`Reset the TOTP of ${user.name}`}
            verb="Reset" args={{ name: user.name, reset_totp: true }} fields={[]} danger
            unless={!user.totp && "This user has no TOTP."} />
          <Action command="DELETE /v1/users/{name}" label="Remove…" title={`Remove ${user.name}`}
            args={{ name: user.name }} />
        </Menu> },
      ]} empty="There are no users yet. Add one to log in with a password, on any node." />}
    </Await>
  </Card>;
}

function NewToken({ token }: ApiToken & { token: string }) {
  return <>
    <Copyable text={token} />
    <Note tone="warn">The token is shown only now. Send it in the header <code>Authorization: Bearer</code>.</Note>
  </>;
}

function Tokens() {
  return <Card title="API tokens" actions={<Action command="POST /v1/api-tokens" label="Create token" icon="plus"
    initial={{ role: "viewer" }} showAnswer={(answer) => <NewToken {...answer as ApiToken & { token: string }} />} />}>
    <Await loaded={useResource<ApiToken[]>("/v1/api-tokens", FRESHNESS)}>{(tokens) =>
      <Table<ApiToken> name="API tokens" rows={tokens} keyOf={({ name }) => name} columns={[...COLUMNS,
        { title: "Expires", value: ({ expires }) => expires ?? "never", cell: ({ expires, expired }) =>
          expired ? <Badge tone="warn">expired</Badge> : expires ? time(expires) : "never" },
        { title: "", style: "end", cell: (token) => <Menu label={`Actions for ${token.name}`}>
          <EditRole path="/v1/api-tokens" account={token} />
          <Action command="DELETE /v1/api-tokens/{name}" label="Revoke…" title={`Revoke ${token.name}`} danger
            args={{ name: token.name }} />
        </Menu> },
      ]} empty="There are no tokens. A token lets a program use the API." />}
    </Await>
  </Card>;
}

export function UsersPage() {
  return <Page title="Users">
    <Users />
    <Tokens />
    <Card title="Roles"><Facts>
      <Fact name="viewer">Sees the cluster, and changes nothing.</Fact>
      <Fact name="operator">Also starts, stops and migrates machines, and opens consoles. A tag limits that.</Fact>
      <Fact name="admin">May do everything, which amounts to root on every node. The cluster
        setting <code>admin-totp</code> can require TOTP for this role.</Fact>
    </Facts></Card>
  </Page>;
}
