import { callApi } from "../api/client";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import type { Values } from "../ui/Form";
import { SecretField, TextField } from "../ui/fields";
import { Loaded } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";
import { encodeBase64, toFlags } from "../ui/words";

const columns: Column<Message<"Secret">>[] = [
  textColumn("Registry", ({ name }) => name),
  textColumn("User", ({ labels }) => (labels.helper ? `The helper ${labels.helper}` : (labels.username ?? ""))),
  timeColumn("Stored", ({ createdMs }) => createdMs),
  actionColumn(({ name }) => (
    <Action
      label="Remove"
      tone="danger"
      confirmName={name}
      title={`Remove the login for ${name}?`}
      command={() => ["logout", name]}
      run={() => callApi("Api/RemoveSecret", { kind: "LOGIN", name })}
    >
      <p>Running replicas stay, but the machines can no longer pull private images from there.</p>
    </Action>
  )),
];

export function RegistryLogins() {
  const add = (
    <Action
      label="Add login"
      title="Log in to a registry"
      command={({ registry = "", username }) => ["login", hostOf(registry), ...toFlags({ username })].filter(Boolean)}
      run={store}
    >
      <TextField label="Registry" name="registry" hint="ghcr.io, or docker.io for Docker Hub" required />
      <TextField label="User" name="username" required />
      <SecretField label="Password or token" name="password" required />
      <p>The account only needs the right to pull. It replaces an earlier login for this registry.</p>
    </Action>
  );
  return (
    <Card title="Logins for registries" actions={add}>
      <Loaded result={useCall("Api/ListSecrets", { kind: "LOGIN" }, 10_000)}>
        {({ secrets }) => (
          <Table
            rows={secrets.flatMap(({ secret }) => secret ?? [])}
            columns={columns}
            keyOf={({ name }) => name}
            sortBy="Registry"
            empty="Without a login, the machines pull only public images."
          />
        )}
      </Loaded>
    </Card>
  );
}

function store({ registry = "", username = "", password = "" }: Values) {
  const content = encodeBase64(new TextEncoder().encode(password));
  return callApi("Api/CreateSecret", {
    kind: "LOGIN",
    name: hostOf(registry),
    labels: { username: username.trim() },
    content,
    replace: true,
  });
}

function hostOf(registry: string): string {
  return registry.trim().replace(/^https?:\/\/|\/$/g, "");
}
