import { callApi, nowMs } from "../api/client";
import { loginStore, setToken } from "../api/session";
import type { Message, RequestOf } from "../api/types";
import { useCall } from "../api/useCall";
import { Action, Outcome } from "../ui/Action";
import { Copyable } from "../ui/Copyable";
import { DryRun } from "../ui/DryRun";
import type { Values } from "../ui/Form";
import { TextField } from "../ui/fields";
import { formatGrants, formatTime } from "../ui/format";
import { Loaded, Notice } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { Badge, Prose } from "../ui/marks";
import { actionColumn, type Column, Table, textColumn } from "../ui/Table";
import { keepInvitation, linkToInvitation } from "./arrival";
import { GrantFields } from "./GrantFields";
import { readGrants, toRoleFlags } from "./grants";

type Grantee = Pick<Message<"Grantee">, "name" | "grants">;

const userColumns: Column<Message<"User">>[] = [
  textColumn("User", (user) => user.name),
  textColumn("Roles", (user) => formatGrants(user.grants)),
  { title: "State", cell: (user) => <UserState invitedUntilMs={Number(user.invitedUntilMs)} /> },
  actionColumn((user) => <UserActions user={user} />),
];

const groupColumns: Column<Grantee>[] = [
  textColumn("Group", (group) => group.name),
  textColumn("Roles", (group) => formatGrants(group.grants)),
  actionColumn((group) => <GroupActions group={group} />),
];

export function Users() {
  const result = useCall("Accounts/ListUsers", {});
  const add = (
    <Action
      label="Invite"
      tone="primary"
      title="Invite a user"
      command={(values) => ["user", "add", values.name || "NAME", ...toRoleFlags(values)]}
      run={(values) => invite({ name: values.name, grants: readGrants(values) })}
    >
      {(values) => (
        <>
          <TextField label="Name" name="name" required />
          <GrantFields values={values} />
        </>
      )}
    </Action>
  );
  return (
    <>
      <Card title="Users" actions={add}>
        <Loaded result={result}>
          {({ users }) => (
            <Table
              rows={users}
              columns={userColumns}
              keyOf={(user) => user.name}
              empty="Invite people, so that nobody has to share a context file."
            />
          )}
        </Loaded>
      </Card>
      <Card title="Groups of the login provider" actions={<AddGroup />}>
        <Loaded result={result}>
          {({ groups, oidc }) => (
            <>
              <Table rows={groups} columns={groupColumns} keyOf={(group) => group.name} empty="No group has a role." />
              <p class="foot muted">
                <Prose
                  text={
                    oidc ? `The provider is ${oidc.issuer}.` : "There is no provider. `orc auth oidc set` sets one."
                  }
                />
              </p>
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}

function UserState({ invitedUntilMs }: { invitedUntilMs: number }) {
  if (!invitedUntilMs) return <Badge tone="good">Active</Badge>;
  return invitedUntilMs > nowMs() ? <Badge tone="info">Invited</Badge> : <Badge tone="warn">Invitation expired</Badge>;
}

async function invite(request: RequestOf<"Accounts/InviteUser">): Promise<Outcome> {
  const { invitation, expiresMs, servers } = await callApi("Accounts/InviteUser", request);
  return new Outcome(
    `Send this link to ${request.name}`,
    <>
      <p>It works once, until {formatTime(Number(expiresMs))}. It is shown only now.</p>
      <Copyable label="Invitation" text={linkToInvitation(invitation)} />
      <small>
        <Prose text={`In a terminal, \`orc auth accept --servers ${servers.join(",")}\` takes the text after "=".`} />
      </small>
    </>,
  );
}

// The reset ends this session, so no dialog could show the invitation.
async function resetMyself(name: string): Promise<void> {
  keepInvitation((await callApi("Accounts/InviteUser", { name, reset: true })).invitation);
  setToken("");
}

// The dialog sends all roles, so it could give back one that somebody has withdrawn meanwhile.
async function setRoles(kind: "users" | "groups", name: string, seen: Grantee["grants"], values: Values) {
  const all: Grantee[] = (await callApi("Accounts/ListUsers", {}))[kind];
  const present = formatGrants(all.find((each) => each.name === name)?.grants ?? []);
  if (present !== formatGrants(seen))
    throw new Error(`${name} has other roles than this dialog began with; close it, and press "Set roles"`);
  const request = { name, grants: readGrants(values) };
  const method = kind === "groups" ? "Accounts/SetGroupRoles" : "Accounts/SetUserRoles";
  await callApi(method, request);
}

function UserActions({ user: { name, grants } }: { user: Grantee }) {
  const login = loginStore.use();
  const isMe = login?.kind === "LOGIN_KIND_PASSWORD" && login.name === name;
  return (
    <>
      <Action
        label="Set roles"
        title={`Set the roles of ${name}`}
        command={(values) => ["user", "set", name, ...toRoleFlags(values)]}
        run={(values) => setRoles("users", name, grants, values)}
      >
        {(values) => (
          <>
            <GrantFields values={values} grants={grants} />
            {isMe && <Notice tone="warn">This is you. Only another owner can give back a role that you drop.</Notice>}
          </>
        )}
      </Action>
      <Action
        label="Reset"
        tone="danger"
        confirmName={name}
        title={`Reset ${name}?`}
        command={() => ["user", "reset", name]}
        run={() => (isMe ? resetMyself(name) : invite({ name, reset: true }))}
      >
        <p>The password, the key of the authenticator app and all sessions are lost. You get a new invitation.</p>
        {isMe && <Notice tone="warn">This is you. The next page asks for your new password and key.</Notice>}
      </Action>
      <Action
        label="Remove"
        tone="danger"
        confirmName={name}
        title={`Remove ${name}?`}
        command={() => ["user", "rm", name]}
        run={() => callApi("Accounts/RemoveUser", { name })}
      >
        <p>The user's roles, password and sessions are lost. Tokens that the user has made rest until adopted.</p>
        {isMe && <Notice tone="warn">This is you. Only another owner or a context file can let you in again.</Notice>}
        <DryRun method="DryRuns/RemoveUser" request={{ name }} />
      </Action>
    </>
  );
}

function AddGroup() {
  return (
    <Action
      label="Add group"
      title="Give roles to a group"
      command={(values) => ["user", "group", "set", values.name || "GROUP", ...toRoleFlags(values)]}
      run={(values) => setRoles("groups", values.name ?? "", [], values)}
    >
      {(values) => (
        <>
          <TextField label="Name at the provider" name="name" required />
          <GrantFields values={values} />
        </>
      )}
    </Action>
  );
}

function GroupActions({ group: { name, grants } }: { group: Grantee }) {
  return (
    <>
      <Action
        label="Set roles"
        title={`Set the roles of the group ${name}`}
        command={(values) => ["user", "group", "set", name, ...toRoleFlags(values)]}
        run={(values) => setRoles("groups", name, grants, values)}
      >
        {(values) => <GrantFields values={values} grants={grants} />}
      </Action>
      <Action
        label="Remove"
        tone="danger"
        confirmName={name}
        title={`Remove the group ${name}?`}
        command={() => ["user", "group", "rm", name]}
        run={() => callApi("Accounts/SetGroupRoles", { name })}
      >
        <p>Its members lose {formatGrants(grants)} at once.</p>
      </Action>
    </>
  );
}
