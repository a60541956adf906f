import { callApi } from "../api/client";
import { listStacks } from "../api/cluster";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action, Outcome } from "../ui/Action";
import type { Values } from "../ui/Form";
import { ChoiceField, LinesField, MoreFields, NumberField, SecretField, TextField } from "../ui/fields";
import { formatEnum } from "../ui/format";
import { Loaded, Notice } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { Badge, Prose } from "../ui/marks";
import { actionColumn, type Column, Table, textColumn } from "../ui/Table";
import { formats, readChannel, toChannelCommand } from "./settings";

type Channel = Message<"AlertChannel">;

const kinds = [
  ["webhook", "Chat or webhook"],
  ["email", "E-mail"],
  ["ping", "A monitor that is called each minute"],
];

const columns: Column<Channel>[] = [
  textColumn("Channel", (channel) => channel.name),
  textColumn("Kind", (channel) => channel.format || formatEnum(channel.kind).toLowerCase()),
  textColumn("To", (channel) => channel.mail?.to.join(", ") ?? channel.host),
  textColumn("Stack", (channel) => channel.stack || "All"),
  {
    title: "State",
    cell: ({ problem }) => (
      <>
        <Badge tone={problem ? "bad" : "good"}>{problem ? "Failing" : "Working"}</Badge> <Prose text={problem} />
      </>
    ),
  },
  actionColumn(({ name }) => <ChannelActions name={name} />),
];

export function ChannelsPage() {
  const result = useCall("Alerting/ListAlerts", {});
  return (
    <Page
      title="Alert channels"
      about="The cluster tells these receivers when a problem begins and ends."
      actions={result.data && <AddChannel taken={result.data.channels.map(({ name }) => name)} />}
    >
      <div class="card">
        <Loaded result={result}>
          {({ channels }) => (
            <Table
              rows={channels}
              columns={columns}
              keyOf={(channel) => channel.name}
              empty="There is no channel, so nobody is told of a problem."
            />
          )}
        </Loaded>
      </div>
    </Page>
  );
}

function accepted(name = ""): Outcome {
  return new Outcome(`${name} has accepted a test message`, <p>Check that the message has arrived.</p>);
}

async function addChannel(values: Values, seen: string[]): Promise<Outcome> {
  const name = values.name?.trim() ?? "";
  const { channels } = await callApi("Alerting/ListAlerts", {});
  if (!seen.includes(name) && channels.some((channel) => channel.name === name))
    throw new Error(`somebody has just added the channel ${name}; choose another name`);
  await callApi("Alerting/SetChannel", readChannel(values));
  return accepted(name);
}

function AddChannel({ taken }: { taken: string[] }) {
  return (
    <Action
      label="Add channel"
      tone="primary"
      title="Add a channel for alerts"
      confirmName={({ name }) => taken.find((known) => known === name?.trim())}
      command={toChannelCommand}
      run={(values) => addChannel(values, taken)}
    >
      {(values) => (
        <>
          <TextField label="Name" name="name" required />
          {taken.includes(values.name?.trim() ?? "") && (
            <Notice tone="warn">This replaces the channel of that name.</Notice>
          )}
          <ChoiceField label="Kind" name="kind" options={kinds} />
          {values.kind === "email" ? <MailFields values={values} /> : <UrlFields values={values} />}
          <ChoiceField
            label="Alerts of"
            name="stack"
            options={[["", "Everything"], ...listStacks().map((name) => [name])]}
          />
          <MoreFields>
            {values.kind !== "email" && (
              <div class="pair">
                <TextField label="Secret header" name="header" hint="Authorization" />
                <SecretField label="Its value" name="headerValue" />
              </div>
            )}
            <LinesField label="CA of the receiver, if it is a private one" name="ca" />
          </MoreFields>
        </>
      )}
    </Action>
  );
}

function UrlFields({ values: { kind, format } }: { values: Values }) {
  const isPagerDuty = format === "pagerduty";
  return (
    <>
      {kind !== "ping" && (
        <ChoiceField label="Format" name="format" options={[["", "By the URL"], ...formats.map((name) => [name])]} />
      )}
      <SecretField label="URL" name="url" hint={isPagerDuty ? "Only for another region" : ""} required={!isPagerDuty} />
      {isPagerDuty && <SecretField label="Integration key" name="routingKey" required />}
    </>
  );
}

function MailFields({ values }: { values: Values }) {
  return (
    <>
      <div class="pair">
        <TextField label="Mail server" name="host" required />
        <NumberField label="Port" name="port" min={1} hint="587" />
        <TextField label="From" name="from" required />
        <TextField label="To" name="to" hint="a@x.org, b@x.org" required />
        <TextField label="User" name="user" />
        <ChoiceField label="Encryption" name="tls" options={[["", "By the port"], ["starttls"], ["tls"], ["none"]]} />
      </div>
      {values.user && <SecretField label="Password" name="password" required />}
    </>
  );
}

function ChannelActions({ name }: { name: string }) {
  return (
    <>
      <Action
        label="Test"
        title={`Send a test message to ${name}?`}
        command={() => ["alert", "test", name]}
        run={() => callApi("Alerting/TestChannel", { name }).then(() => accepted(name))}
      />
      <Action
        label="Remove"
        tone="danger"
        confirmName={name}
        title={`Remove the channel ${name}?`}
        command={() => ["alert", "channel", "rm", name]}
        run={() => callApi("Alerting/RemoveChannel", { name })}
      >
        <p>It gets no more alerts, and its URL or password is lost.</p>
      </Action>
    </>
  );
}
