import type { FunctionComponent } from "preact";
import { useEffect, useState } from "preact/hooks";
import { callApi, describeError } from "../api/client";
import { endStore } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Field, Form, type Values } from "../ui/Form";
import { Loading, Notice } from "../ui/Loaded";
import { Prose } from "../ui/marks";
import { enter, forgetInvitation, keepInvitation, visitProvider } from "./arrival";

const ways: Record<"Password" | "Invitation" | "Token", FunctionComponent<{ linked: string }>> = {
  Password: WithPassword,
  Invitation: WithInvitation,
  Token: WithToken,
};

export function LoginPage({ problem, invitation }: { problem: string; invitation: string }) {
  const [way, setWay] = useState<keyof typeof ways>(invitation ? "Invitation" : "Password");
  const end = endStore.use();
  const issuer = useCall("Auth/GetLoginOptions", {}, 0).data?.oidcIssuer;
  const Way = ways[way];
  useEffect(() => {
    document.title = "Log in · Orchestrator";
  }, []);
  return (
    <main class="login">
      <h1 class="brand">
        <img src="icon.svg" alt="" /> Orchestrator
      </h1>
      <div class="card">
        {problem && (
          <Notice tone="bad">
            <Prose text={problem} />
          </Notice>
        )}
        {end && !problem && !invitation && <Notice tone="info">{end} Log in to return to your page.</Notice>}
        {issuer && <Form label={`Continue with ${new URL(issuer).hostname}`} submit={visitProvider} />}
        <div class="segments">
          {(["Password", "Invitation", "Token"] as const).map((name) => (
            <button type="button" key={name} aria-pressed={name === way} onClick={() => setWay(name)}>
              {name}
            </button>
          ))}
        </div>
        <Way linked={invitation} />
      </div>
      <small>
        <Prose text="In a terminal, `orc dashboard` logs you in." />
      </small>
    </main>
  );
}

function WithPassword() {
  return (
    <Form label="Log in" submit={(values) => callApi("Auth/LogIn", values).then(enter)}>
      <Field label="User">
        <input name="user" autocomplete="username" autocapitalize="off" required />
      </Field>
      <Field label="Password">
        <input name="password" type="password" autocomplete="current-password" required />
      </Field>
      <CodeField />
    </Form>
  );
}

function WithToken() {
  const check = async ({ token = "" }: Values) => {
    const response = await fetch("v1/Auth/WhoAmI", {
      method: "POST",
      headers: { authorization: `Bearer ${token.trim()}` },
    });
    if (!response.ok) throw new Error((await response.json()).message);
    enter({ token: token.trim() });
  };
  return (
    <Form label="Log in" submit={check}>
      <Field label="Token">
        <input name="token" type="password" autocomplete="off" required />
      </Field>
    </Form>
  );
}

function WithInvitation({ linked }: { linked: string }) {
  const [refusal, setRefusal] = useState("");
  const [user, setUser] = useState<Message<"InvitedUser"> & { invitation: string }>();
  const read = async (invitation: string) =>
    setUser({ invitation, ...(await callApi("Auth/ReadInvitation", { invitation })) });
  const accept = async ({ password, again, code }: Values) => {
    if (password !== again) throw new Error("the two passwords differ");
    enter(await callApi("Auth/AcceptInvitation", { invitation: user?.invitation, password, code }));
  };
  useEffect(() => {
    if (!linked) return;
    read(linked).catch((error) => {
      if (!(error instanceof TypeError)) forgetInvitation();
      setRefusal(describeError(error));
    });
  }, []);
  if (!user && linked && !refusal) return <Loading />;
  if (!user)
    return (
      <Form
        key="read"
        label="Continue"
        submit={async ({ invitation: typed = "" }) => {
          const invitation = typed.trim().replace(/.*invitation=/, "");
          await callApi("Auth/ReadInvitation", { invitation });
          keepInvitation(invitation);
        }}
      >
        {refusal && (
          <Notice tone="warn">
            <Prose text={refusal} />
          </Notice>
        )}
        <Field label="Invitation">
          <input name="invitation" type="password" autocomplete="off" required />
        </Field>
      </Form>
    );
  const modules = user.qrRows.flatMap((row, y) =>
    [...row].map((module, x) => (module === "1" ? `M${x} ${y}h1v1h-1z` : "")),
  );
  return (
    <Form label="Log in" submit={accept}>
      <p>
        Welcome, <strong>{user.name}</strong>. Scan this with your authenticator app, or type the key.
      </p>
      <svg class="qr" role="img" aria-label="QR code" viewBox={`0 0 ${user.qrRows.length} ${user.qrRows.length}`}>
        <path d={modules.join("")} />
      </svg>
      <code>{user.totpKey}</code>
      <Field label="New password">
        <input name="password" type="password" autocomplete="new-password" minLength={12} required />
      </Field>
      <Field label="The same again">
        <input name="again" type="password" autocomplete="new-password" required />
      </Field>
      <CodeField />
    </Form>
  );
}

function CodeField() {
  return (
    <Field label="Code from your app">
      <input name="code" inputMode="numeric" autocomplete="one-time-code" required />
    </Field>
  );
}
