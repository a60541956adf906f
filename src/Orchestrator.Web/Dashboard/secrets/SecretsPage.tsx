import { useState } from "preact/hooks";
import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import { Field, type Values } from "../ui/Form";
import { LinesField, TextField } from "../ui/fields";
import { Loaded, Notice } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";
import { encodeBase64 } from "../ui/words";

type Secret = Message<"Secret"> & { usedBy: string[] };

const bytesMost = 1024 ** 2;

// The servers use these secrets themselves, and other settings change them.
const ownUses = [
  [/^cluster-backup-/, "The cluster's backups"],
  [/^cluster-alert-/, "An alert channel"],
  [/^acme[-.]/, "Ordered certificates"],
] as const;

function findOwnUse({ stack, name }: Pick<Secret, "stack" | "name">): string | undefined {
  return ownUses.find(([pattern]) => !stack && pattern.test(name))?.[1];
}

const columns: Column<Secret>[] = [
  textColumn("Name", ({ name, stack, newest }) => (stack || newest ? name : `${name} (earlier content)`)),
  textColumn("Belongs to", (secret) => secret.stack || "The cluster"),
  {
    title: "Used by",
    cell: ({ stack, name, usedBy }) => (
      <span class="row">
        {usedBy.map((id) => (
          <a key={id} href={linkTo(`services/${id}`)}>
            {id}
          </a>
        ))}
        {usedBy.length === 0 && (findOwnUse({ stack, name }) ?? "No service")}
      </span>
    ),
  },
  timeColumn("Made", (secret) => secret.createdMs),
  actionColumn(
    (secret) =>
      secret.kind === "SECRET" &&
      secret.newest &&
      !findOwnUse(secret) &&
      may("secrets") && <SecretActions secret={secret} />,
  ),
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
          rows={secrets.flatMap(({ secret, usedBy }) => (secret ? [{ ...secret, usedBy }] : []))}
          columns={columns}
          keyOf={({ stack, name, version }) => `${stack}/${name}/${version}`}
          empty={empty}
        />
      )}
    </Loaded>
  );
}

function SecretActions({ secret: { name, usedBy, labels, template } }: { secret: Secret }) {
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
        {usedBy.length > 0 && <Notice tone="warn">It cannot be removed while {usedBy.join(", ")} uses it.</Notice>}
      </Action>
    </>
  );
}

function ContentFields() {
  const [file, setFile] = useState({ content: "", problem: "" });
  const open = async (chosen?: File) => {
    if (chosen && chosen.size > bytesMost) setFile({ content: "", problem: "This file is too large for a secret." });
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
