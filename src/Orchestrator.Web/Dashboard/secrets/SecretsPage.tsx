import { useState } from "preact/hooks";
import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import { DryRun } from "../ui/DryRun";
import { Field, type Values } from "../ui/Form";
import { LinesField, TextField } from "../ui/fields";
import { Loaded, Notice } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";
import { encodeBase64 } from "../ui/words";

type Secret = Message<"Secret"> & Pick<Message<"SecretStatus">, "usedBy" | "clusterUse" | "isSetElsewhere">;

const bytesMost = 500 * 1024;

const columns: Column<Secret>[] = [
  textColumn("Name", ({ name, stack, newest }) => (stack || newest ? name : `${name} (earlier content)`)),
  textColumn("Belongs to", (secret) => secret.stack || "The cluster"),
  {
    title: "Used by",
    cell: ({ clusterUse, usedBy }) => (
      <span class="row">
        {usedBy.map((id) => (
          <a key={id} href={linkTo(`services/${id}`)}>
            {id}
          </a>
        ))}
        {clusterUse.replace(/^t/, "T") || (usedBy.length === 0 && "No service")}
      </span>
    ),
  },
  timeColumn("Made", (secret) => secret.createdMs),
  actionColumn((secret) => {
    if (secret.lasting) return <GeneratedActions secret={secret} />;
    const isOpen = secret.kind === "SECRET" && secret.newest && !secret.isSetElsewhere;
    return isOpen && may(secret.clusterUse ? "own" : "secrets") && <SecretActions secret={secret} />;
  }),
];

export function SecretsPage() {
  const create = (
    <Action
      label="Create secret"
      tone="primary"
      title="Create a secret of the cluster"
      command={({ name }) => ["secret", "create", name || "NAME", "FILE"]}
      run={(values) => callApi("Api/CreateSecret", { name: values.name, content: readContent(values) })}
    >
      <TextField label="Name" name="name" required />
      <ContentFields />
      <p>
        <Prose text="A compose file uses it with `external: true`. The content is never shown again." />
      </p>
    </Action>
  );
  return (
    <Page title="Secrets" about="No page shows a secret's content. The secrets of a stack come with its compose file.">
      <Card title="All secrets" actions={may("secrets") && create}>
        <List kind="SECRET" empty="There is no secret yet." />
      </Card>
      <Card title="Configs">
        <List kind="CONFIG" empty="There is no config." />
        <p class="foot muted">
          <Prose text="`orc config create NAME FILE` makes one, and `orc config rm NAME` removes it." />
        </p>
      </Card>
    </Page>
  );
}

function List({ kind, empty }: { kind: Secret["kind"]; empty: string }) {
  return (
    <Loaded result={useCall("Api/ListSecrets", { kind })}>
      {({ secrets }) => (
        <Table
          rows={secrets.flatMap(({ secret, ...status }) => (secret ? [{ ...status, ...secret }] : []))}
          columns={columns}
          keyOf={({ stack, name, version }) => `${stack}/${name}/${version}`}
          empty={empty}
        />
      )}
    </Loaded>
  );
}

function SecretActions({ secret: { name, clusterUse, labels, template } }: { secret: Secret }) {
  const kept = Object.entries(labels).flatMap(([label, value]) => ["--label", `${label}=${value}`]);
  return (
    <>
      <Action
        label="Replace"
        tone="danger"
        confirmName={name}
        title={`Replace the content of ${name}?`}
        command={() => [
          "secret",
          "create",
          name,
          "FILE",
          "--replace",
          ...kept,
          ...(template ? ["--template-driver", "golang"] : []),
        ]}
        run={(values) =>
          callApi("Api/CreateSecret", { name, labels, template, replace: true, content: readContent(values) })
        }
      >
        <p>The present content is lost. Services get the new one when their stack is applied again.</p>
        {clusterUse && <Notice tone="warn">The new content counts at once for {clusterUse}.</Notice>}
        <p>
          <Prose text="To do that here, edit the stack, delete `x-orc-keep` below this secret, and apply." />
        </p>
        <ContentFields />
      </Action>
      <Action
        label="Remove"
        tone="danger"
        confirmName={name}
        title={`Remove the secret ${name}?`}
        command={() => ["secret", "rm", name]}
        run={() => callApi("Api/RemoveSecret", { name })}
      >
        <p>Its content is lost.</p>
        {clusterUse && <Notice tone="warn">It is needed for {clusterUse}.</Notice>}
        <DryRun method="DryRuns/RemoveSecret" request={{ name }} />
      </Action>
    </>
  );
}

function GeneratedActions({ secret: { stack, name, usedBy } }: { secret: Secret }) {
  const id = `${stack}/${name}`;
  if (usedBy.length > 0)
    return (
      may("deploy", stack) && (
        <Action
          label="Rotate"
          tone="danger"
          confirmName={name}
          title={`Give ${id} a new value?`}
          command={() => ["secret", "rotate", id]}
          run={() => callApi("Api/RotateSecret", { stack, name })}
        >
          <p>
            The replicas of {usedBy.join(", ")} are replaced. A database keeps the old password until you change it
            there.
          </p>
        </Action>
      )
    );
  return (
    may("secrets", stack) && (
      <Action
        label="Remove"
        tone="danger"
        confirmName={name}
        title={`Remove the generated secret ${id}?`}
        command={() => ["secret", "rm", id]}
        run={() => callApi("Api/RemoveSecret", { name: id })}
      >
        <p>Its value is lost, and the next apply makes another one. Data that needs this one becomes useless.</p>
        <DryRun method="DryRuns/RemoveSecret" request={{ name: id }} />
      </Action>
    )
  );
}

function ContentFields() {
  const [file, setFile] = useState({ content: "", problem: "" });
  const open = async (chosen?: File) => {
    if (chosen && chosen.size > bytesMost)
      setFile({ content: "", problem: "This file is too large. A secret may have 500 KiB." });
    else setFile({ content: chosen ? encodeBase64(new Uint8Array(await chosen.arrayBuffer())) : "", problem: "" });
  };
  return (
    <>
      {!file.content && <LinesField label="Content" name="content" isSecret required />}
      <Field label="Or a file">
        <input type="file" onChange={(event) => open(event.currentTarget.files?.[0])} />
      </Field>
      <input type="hidden" name="file" value={file.content} />
      {file.problem && <Notice tone="bad">{file.problem}</Notice>}
    </>
  );
}

function readContent({ file, content = "" }: Values): string {
  return file || encodeBase64(new TextEncoder().encode(content));
}
