import { useResource } from "../api/resources";
import type { Cluster } from "../api/types";
import { Action } from "../commands/Action";
import { Badge, Card, Page } from "../shared/parts";
import { Await } from "../shared/Problem";
import { Table } from "../shared/Table";

export function SettingsPage() {
  return <Page title="Cluster settings">
    <Await loaded={useResource<Cluster>("/v1/cluster")}>{({ settings }) => <Card>
      <Table name="settings" rows={Object.entries(settings)} keyOf={([name]) => name} empty="" columns={[
        { title: "Setting", value: ([name]) => name },
        { title: "Value", cell: ([, { value, set }]) =>
          <span class="badges"><code>{value}</code>{!set && <Badge>default</Badge>}</span> },
        { title: "Takes", cell: ([, { legal }]) => <span class="muted">{legal}</span>, style: "wide wrap" },
        { title: "", style: "end", cell: ([name, { value }]) => <Action command="cluster set" label="Edit" look="plain"
          title={`Set ${name}`} verb="Save" args={{ name }} current={{ value }} /> },
      ]} />
    </Card>}</Await>
  </Page>;
}
