import { useEffect, useState } from "preact/hooks";
import { callApi } from "../api/client";
import { loginStore, may, mayAnywhere } from "../api/session";
import type { Message, RequestOf } from "../api/types";
import { useCall } from "../api/useCall";
import { Origin } from "../sources/marks";
import { Action } from "../ui/Action";
import { Field } from "../ui/Form";
import { formatEnum, formatGrants, showControls } from "../ui/format";
import { Loaded, Notice } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Badge, Command } from "../ui/marks";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";
import { GrantFields, readGrants } from "./GrantFields";

type Reveal = (credential: { about: string; text: string }) => void;

const auditColumns: Column<Message<"AuditRecord">>[] = [
  textColumn("Action", (record) => record.action || record.method),
  {
    title: "User",
    sort: (record) => record.user,
    cell: (record) => (
      <>
        {showControls(record.user) || "–"}
        <Origin origin={record.origin} />
      </>
    ),
  },
  textColumn("From", (record) => record.address),
  timeColumn("Time", (record) => record.atMs),
  {
    title: "Outcome",
    cell: (record) => (
      <span title={record.reason}>
        <Badge tone={record.reason ? "warn" : "idle"}>{formatEnum(record.outcome)}</Badge>
      </span>
    ),
  },
];

export function AccessPage() {
  const [credential, reveal] = useState<Parameters<Reveal>[0]>();
  useEffect(() => {
    scrollTo(0, 0);
  }, [credential]);
  return (
    <Page title="Access" about="People, programs, and the changes that they have made.">
      {credential && (
        <Notice tone="info">
          <div class="row spread">
            <strong>Copy this {credential.about} now. It is shown only once.</strong>
            <button type="button" onClick={() => reveal(undefined)}>
              Hide
            </button>
          </div>
          <code class="credential">{credential.text}</code>
        </Notice>
      )}
      {may("own") && <Users reveal={reveal} />}
      <Logins reveal={reveal} />
      {mayAnywhere("own") && <Audit />}
    </Page>
  );
}

function Users({ reveal }: { reveal: Reveal }) {
  const invite = async (request: RequestOf<"Accounts/InviteUser">) =>
    reveal({
      about: `invitation for ${request.name}`,
      text: (await callApi("Accounts/InviteUser", request)).invitation,
    });
  const columns: Column<Message<"User">>[] = [
    textColumn("User", (user) => user.name),
    textColumn("Roles", (user) => formatGrants(user.grants)),
    {
      title: "State",
      cell: (user) =>
        Number(user.invitedUntilMs) ? <Badge tone="info">Invited</Badge> : <Badge tone="good">Active</Badge>,
    },
    actionColumn(({ name }) => (
      <>
        <Action
          label="Reset"
          title={`Replace the password and the app of ${name}?`}
          command={() => ["user", "reset", name]}
          run={() => invite({ name, reset: true })}
        />
        <Action
          label="Remove"
          title={`Remove ${name}?`}
          command={() => ["user", "rm", name]}
          run={() => callApi("Accounts/RemoveUser", { name })}
        >
          <p>The user's sessions end at once. Tokens that the user has made stay valid until you revoke them.</p>
        </Action>
      </>
    )),
  ];
  const add = (
    <Action
      label="Invite"
      title="Invite a user"
      command={(values) => ["user", "add", values.name || "NAME", "--role", formatGrants(readGrants(values))]}
      run={(values) => invite({ name: values.name, grants: readGrants(values) })}
    >
      <GrantFields />
    </Action>
  );
  return (
    <Card title="Users" actions={add}>
      <Loaded result={useCall("Accounts/ListUsers", {})}>
        {({ users, groups }) => (
          <>
            <Table
              rows={users}
              columns={columns}
              keyOf={(user) => user.name}
              empty="Invite people, so that nobody has to share a context file."
            />
            {groups.map(({ name, grants }) => (
              <p key={name} class="foot">
                The provider's group <strong>{name}</strong> has {formatGrants(grants)}.
              </p>
            ))}
          </>
        )}
      </Loaded>
    </Card>
  );
}

function Logins({ reveal }: { reveal: Reveal }) {
  const show = ({ token }: Message<"IssuedLogin">) => reveal({ about: "token", text: token });
  const columns: Column<Message<"Login">>[] = [
    textColumn("Name", (login) => login.name),
    textColumn("Kind", ({ id, kind }) =>
      kind === "LOGIN_KIND_TOKEN" ? "Token" : id === loginStore.value?.id ? "This session" : "Session",
    ),
    textColumn("Roles", (login) => formatGrants(login.grants)),
    timeColumn("Expires", (login) => login.expiresMs),
    actionColumn(({ id, name, kind, grants }) => (
      <>
        {kind === "LOGIN_KIND_TOKEN" && grants.every(({ stack }) => may("own", stack)) && (
          <Action
            label="Rotate"
            title={`Replace the token ${name}?`}
            command={() => ["token", "rotate", name]}
            run={() => callApi("Accounts/RotateToken", { name: id }).then(show)}
          />
        )}
        <Action
          label="Revoke"
          title={`Revoke this login of ${name}?`}
          command={() => ["token", "rm", id]}
          run={() => callApi("Accounts/RevokeLogin", { name: id })}
        />
      </>
    )),
  ];
  const add = mayAnywhere("own") && (
    <Action
      label="Create token"
      title="Create a token for a program"
      command={(values) => [
        "token",
        "create",
        values.name || "NAME",
        "--role",
        formatGrants(readGrants(values)),
        "--ttl",
        `${values.days ?? 30}d`,
      ]}
      run={(values) =>
        callApi("Accounts/CreateToken", {
          name: values.name,
          grants: readGrants(values),
          livesMs: `${Number(values.days) * 86_400_000}`,
        }).then(show)
      }
    >
      <GrantFields />
      <Field label="Days until it expires">
        <input type="number" name="days" min={1} defaultValue="30" required />
      </Field>
    </Action>
  );
  return (
    <Card title="Tokens and sessions" actions={add}>
      <Loaded result={useCall("Accounts/ListLogins", {})}>
        {({ logins }) => (
          <Table
            rows={logins}
            columns={columns}
            keyOf={(login) => login.id}
            empty="You may revoke no token or session."
          />
        )}
      </Loaded>
    </Card>
  );
}

function Audit() {
  return (
    <Card title="Audit trail" actions={<Command words={["audit"]} />}>
      <Loaded result={useCall("Accounts/ListAudit", { last: 200 })}>
        {({ records }) => (
          <Table
            rows={records.toReversed()}
            columns={auditColumns}
            keyOf={(record) => record.number}
            pageSize={10}
            empty="Nothing has changed yet."
          />
        )}
      </Loaded>
    </Card>
  );
}
