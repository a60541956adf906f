import { callApi } from "../api/client";
import { loginStore, may, mayAnywhere } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action, Outcome } from "../ui/Action";
import { Copyable } from "../ui/Copyable";
import { DryRun } from "../ui/DryRun";
import { NumberField, TextField } from "../ui/fields";
import { formatGrants, formatTime } from "../ui/format";
import { Loaded, Warnings } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { Ago, Prose } from "../ui/marks";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";
import { ChangePassword } from "./ChangePassword";
import { GrantFields } from "./GrantFields";
import { readGrants, toRoleFlags } from "./grants";

type Login = Message<"Login">;

const isToken = (login: Login) => login.kind === "LOGIN_KIND_TOKEN";

const tokenColumns: Column<Login>[] = [
  textColumn("Token", (login) => login.name),
  textColumn("Id", (login) => login.id),
  textColumn("Roles", (login) => formatGrants(login.grants)),
  textColumn("Made by", (login) => login.createdBy),
  {
    title: "Last use",
    sort: (login) => Number(login.usedMs),
    cell: (login) => (Number(login.usedMs) ? <Ago ms={login.usedMs} /> : "None known"),
  },
  timeColumn("Expires", (login) => login.expiresMs),
  actionColumn((login) => <LoginActions login={login} />),
];

const sessionColumns: Column<Login>[] = [
  textColumn("User", ({ id, name }) => (id === loginStore.value?.id ? `${name} (this session)` : name)),
  textColumn("Roles", (login) => formatGrants(login.grants)),
  textColumn("From", (login) => login.address),
  timeColumn("Expires", (login) => login.expiresMs),
  actionColumn((login) => <LoginActions login={login} />),
];

export function Logins() {
  const result = useCall("Accounts/ListLogins", {});
  const keyOf = (login: Login) => login.id;
  return (
    <>
      <Card title="Tokens" actions={mayAnywhere("own") && <CreateToken />}>
        <Loaded result={result}>
          {({ logins }) => (
            <>
              <Warnings texts={logins.map((login) => login.orphanWarning).filter(Boolean)} />
              <Table rows={logins.filter(isToken)} columns={tokenColumns} keyOf={keyOf} empty="You manage no token." />
              {logins.some(isToken) && <p class="foot muted">The last use is recorded once an hour.</p>}
            </>
          )}
        </Loaded>
      </Card>
      <Card title="Sessions" actions={<ChangePassword />}>
        <Loaded result={result}>
          {({ logins }) => (
            <Table
              rows={logins.filter((login) => !isToken(login))}
              columns={sessionColumns}
              keyOf={keyOf}
              empty="You manage no session."
            />
          )}
        </Loaded>
      </Card>
    </>
  );
}

function reveal({ token, login, servers }: Message<"IssuedLogin">): Outcome {
  return new Outcome(
    `The token ${login?.name}`,
    <>
      <p>It is shown only now, and expires on {formatTime(Number(login?.expiresMs))}.</p>
      <Copyable label="Token" text={token} />
      <small>
        <Prose text={`A job needs it in \`ORC_API_TOKEN\`, and \`ORC_SERVERS=${servers.join(",")}\`.`} />
      </small>
    </>,
  );
}

function CreateToken() {
  return (
    <Action
      label="Create token"
      title="Create a token for a program"
      command={(values) => [
        "token",
        "create",
        values.name || "NAME",
        ...toRoleFlags(values),
        "--ttl",
        `${values.days ?? 30}d`,
      ]}
      run={(values) =>
        callApi("Accounts/CreateToken", {
          name: values.name,
          grants: readGrants(values),
          livesMs: `${Number(values.days) * 86_400_000}`,
        }).then(reveal)
      }
    >
      {(values) => (
        <>
          <TextField label="Name" name="name" required />
          <GrantFields values={values} />
          <NumberField label="Days until it expires" name="days" min={1} value="30" required />
        </>
      )}
    </Action>
  );
}

function LoginActions({ login }: { login: Login }) {
  const { id, name, grants } = login;
  // The page could not show the successor of the token with which it is logged in.
  const mayRotate = isToken(login) && id !== loginStore.value?.id && grants.every(({ stack }) => may("own", stack));
  return (
    <>
      {mayRotate && (
        <Action
          label="Rotate"
          tone="danger"
          confirmName={name}
          title={`Replace the token ${name}?`}
          command={() => ["token", "rotate", id]}
          run={() => callApi("Accounts/RotateToken", { name: id }).then(reveal)}
        >
          <p>The present token is refused at once. You get a new one with the same roles.</p>
        </Action>
      )}
      <Action
        label="Revoke"
        tone="danger"
        confirmName={name}
        title={isToken(login) ? `Revoke the token ${name}?` : `Revoke this session of ${name}?`}
        command={() => ["token", "rm", id]}
        run={() => callApi("Accounts/RevokeLogin", { name: id })}
      >
        <p>It is refused from now on, and its open shells and logs end.</p>
        {isToken(login) && <p>Tokens and contexts that it has made rest until an owner adopts them.</p>}
        <DryRun method="DryRuns/RevokeLogin" request={{ name: id }} />
      </Action>
    </>
  );
}
