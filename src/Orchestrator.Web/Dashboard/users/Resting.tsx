import { callApi } from "../api/client";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import { formatGrants } from "../ui/format";
import { Loaded } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { actionColumn, type Column, Table, textColumn } from "../ui/Table";

type Access = Message<"RestingAccess">;

const columns: Column<Access>[] = [
  textColumn("Name", (access) => access.name),
  textColumn("Roles", (access) => formatGrants(access.grants)),
  textColumn("Rests because", (access) => access.reason),
  actionColumn((access) => <Adopt label="Adopt" chosen={[access]} />),
];

export function Resting() {
  return (
    <Loaded result={useCall("Accounts/ListResting", {})}>
      {({ resting }) =>
        resting.length > 0 && (
          <Card title="Resting access" actions={<Adopt label="Adopt all" chosen={resting} />}>
            <Table rows={resting} columns={columns} keyOf={(access) => access.id} empty="Nothing rests." />
          </Card>
        )
      }
    </Loaded>
  );
}

// The request names the rows that the user has seen, because more may have come to rest since.
function Adopt({ label, chosen }: { label: string; chosen: Access[] }) {
  const names = chosen.map((access) => access.id);
  return (
    <Action
      label={label}
      title={`Let ${chosen.map((access) => access.name).join(", ")} work again?`}
      command={() => ["token", "adopt", ...names]}
      run={() => callApi("Accounts/AdoptAccess", { names })}
    >
      <p>Whoever has a copy can use it again. Replace a token instead if somebody who has left may know it.</p>
    </Action>
  );
}
