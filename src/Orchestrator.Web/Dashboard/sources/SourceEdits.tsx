import { callApi } from "../api/client";
import { mayAnywhere } from "../api/session";
import { Action, Outcome } from "../ui/Action";
import { Copyable } from "../ui/Copyable";
import type { Values } from "../ui/Form";
import { CheckField } from "../ui/fields";
import { linkTo } from "../ui/route";
import { SourceFields } from "./SourceFields";
import { SourceKeys } from "./SourceKeys";
import { mergeSettings, readSource, toSourceCommand } from "./settings";
import { describeRef, mayOnSource, type Source } from "./states";

export function AddSource() {
  if (!mayAnywhere("deploy")) return null;
  return (
    <Action
      label="Add source"
      tone="primary"
      title="Deploy each commit of a repository"
      command={(values) => toSourceCommand(values)}
      run={async (values) => welcome((await callApi("GitSources/AddSource", readSource(values))).source)}
    >
      {(values) => <SourceFields values={values} />}
    </Action>
  );
}

function welcome(source?: Source): Outcome | undefined {
  return (
    source?.settings &&
    new Outcome(`${source.name} follows ${describeRef(source.settings)}`, <SourceKeys source={source} />)
  );
}

export function SourceEdits({ source }: { source: Source }) {
  // A deployer sees a source without stacks only if it is their own.
  const isNew = !source.stacks.some((stack) => stack.owned);
  if (!mayOnSource("deploy", source) && !(isNew && mayAnywhere("deploy"))) return null;
  const change = async (values: Values) => {
    const { sources } = await callApi("GitSources/ListSources", {});
    const newest = sources.find((each) => each.source?.name === source.name)?.source ?? source;
    const request = readSource(mergeSettings(values, source.settings, newest.settings), newest);
    const changed = (await callApi("GitSources/UpdateSource", request)).source;
    const keysOf = (one?: Source) => `${one?.keys?.deployKey} ${one?.keys?.hostKeys}`;
    return keysOf(changed) !== keysOf(newest) && welcome(changed);
  };
  return (
    <>
      <Action
        label="Change"
        title={`Change ${source.name}`}
        command={(values) => toSourceCommand(values, source)}
        run={change}
      >
        {(values) => <SourceFields values={values} source={source} />}
      </Action>
      <Webhook source={source} />
      <Remove source={source} />
    </>
  );
}

function Webhook({ source: { name, keys, settings } }: { source: Source }) {
  const make = async () => {
    const answer = await callApi("GitSources/RotateSourceKey", { name, key: "SOURCE_KEY_WEBHOOK" });
    const address = settings?.dashboardUrl || new URL(".", location.href).href;
    return new Outcome(
      "Enter these at the forge, for pushes and pull requests",
      <>
        <Copyable label="URL" text={address.replace(/\/+$/, "") + answer.webhookPath} />
        <Copyable label="Secret, which is shown only now" text={answer.webhookSecret} />
      </>,
    );
  };
  return (
    <Action
      label={keys?.hasWebhook ? "Replace webhook" : "Add webhook"}
      tone={keys?.hasWebhook ? "danger" : undefined}
      confirmName={keys?.hasWebhook ? name : undefined}
      title={`Make a secret for the webhook of ${name}?`}
      command={() => ["git", "webhook", name]}
      run={make}
    >
      <p>
        {keys?.hasWebhook
          ? "The present secret is refused at once, so pushes wait for the next poll until the forge has the new one."
          : "With a webhook, a push is deployed without waiting for the next poll."}
      </p>
    </Action>
  );
}

function Remove({ source: { name, usesSops } }: { source: Source }) {
  const remove = async ({ force }: Values) => {
    await callApi("GitSources/RemoveSource", { name, force: !!force });
    location.hash = linkTo("sources");
  };
  return (
    <Action
      label="Remove"
      tone="danger"
      confirmName={name}
      title={`Remove the source ${name}?`}
      command={({ force }) => ["git", "rm", name, ...(force ? ["--force"] : [])]}
      run={remove}
    >
      <p>Its settings, keys and runs are lost. Its stacks and their data stay, and get no more commits.</p>
      {usesSops && <CheckField label="Also lose the key that opens encrypted files of the repository" name="force" />}
    </Action>
  );
}
