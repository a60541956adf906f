import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { Action } from "../ui/Action";
import { TextField } from "../ui/fields";
import { Card } from "../ui/layout";
import { Prose } from "../ui/marks";
import { actionColumn, type Column, Table, textColumn } from "../ui/Table";

const effect = "Replicas whose constraints no longer fit this machine move to another one, or wait for one.";

export function MachineLabels({ node: { hostname: node, labels } }: { node: Message<"Node"> }) {
  const set = (
    <Action
      label="Set label"
      title={`Set a label of ${node}`}
      command={({ name, value = "" }) => ["node", "label", node, `${name?.trim() || "NAME"}=${value.trim()}`]}
      run={async ({ name = "", value = "" }) => {
        if (!/^[^=\s]+$/.test(name.trim())) throw new Error("the name must be one word without '='");
        await callApi("Api/UpdateNode", { node, setLabels: { [name.trim()]: value.trim() } });
      }}
    >
      <div class="pair">
        <TextField label="Name" name="name" hint="disk" required />
        <TextField label="Value" name="value" hint="ssd" />
      </div>
      <p>{effect}</p>
    </Action>
  );
  const columns: Column<[string, string]>[] = [
    textColumn("Label", ([name]) => name),
    textColumn("Value", ([, value]) => value),
    actionColumn(
      ([name]) =>
        may("operate") && (
          <Action
            label="Unset"
            title={`Take the label ${name} from ${node}?`}
            command={() => ["node", "label", node, `${name}-`]}
            run={() => callApi("Api/UpdateNode", { node, removeLabels: [name] })}
          >
            <p>{effect}</p>
          </Action>
        ),
    ),
  ];
  return (
    <Card title="Labels" actions={may("operate") && set}>
      <Table
        rows={Object.entries(labels)}
        columns={columns}
        keyOf={([name]) => name}
        sortBy="Label"
        empty={<Prose text="There is no label. Constraints such as `node.labels.disk==ssd` choose machines by them." />}
      />
    </Card>
  );
}
