import { callApi } from "../api/client";
import { clusterStore, listServices } from "../api/cluster";
import { parentOf } from "../api/names";
import { may } from "../api/session";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import { DryRun } from "../ui/DryRun";
import { formatCount } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { linkTo } from "../ui/route";
import { isStackStopped } from "./stops";

export function StackActions({ stack: name }: { stack: string }) {
  clusterStore.use();
  const listOwn = () => listServices().filter((service) => service.stack === name && !service.removing);
  const services = listOwn();
  if (!may("operate", name)) return null;
  const stopped = services.filter((service) => service.stopped).map((service) => service.name);
  const names = services.map((service) => service.name).join(", ");
  const remove = async () => {
    const added = listOwn().find((service) => !service.run && !services.some(({ id }) => id === service.id));
    if (added) throw new Error(`somebody has just added the service ${added.name}; close this dialog, and look again`);
    await callApi("Api/RemoveStack", { name });
    location.hash = linkTo("");
  };
  return (
    <>
      {stopped.length > 0 && (
        <Action
          label="Start"
          tone="primary"
          title={`Start ${name}?`}
          command={() => ["stack", "start", name]}
          run={() => callApi("Api/StartStack", { name })}
        >
          <p>
            This starts {stopped.join(", ")}. Each service gets the number of replicas that it had, and scheduled jobs
            run again.
          </p>
        </Action>
      )}
      {!isStackStopped(services) && services.length > 0 && (
        <Action
          label="Stop"
          title={`Stop ${name}?`}
          command={() => ["stack", "stop", name]}
          run={() => callApi("Api/StopStack", { name })}
        >
          <p>
            All replicas end, and no job is started. Settings and named volumes stay. An apply of the original file
            starts it again.
          </p>
          <FromSource stack={name} effect="Commits wait until you start the stack." />
        </Action>
      )}
      {may("deploy", name) && !parentOf(name) && (
        <Action
          label="Remove"
          tone="danger"
          confirmName={name}
          title={`Remove ${name}?`}
          command={() => ["stack", "rm", name]}
          run={remove}
        >
          <p>
            {names && `This ends ${formatCount(services.length, "service")}: ${names}. `}
            The stack's settings, previews and history of applies are lost, and so are the secrets from its files.
          </p>
          <DryRun method="DryRuns/RemoveStack" request={{ name }} />
          <FromSource stack={name} effect="A commit that changes the stack brings it back." />
        </Action>
      )}
    </>
  );
}

function FromSource({ stack, effect }: { stack: string; effect: string }) {
  const sources = useCall("GitSources/ListSources", {}, 0).data?.sources ?? [];
  const source = sources.find(({ source }) => source?.stacks.some(({ name, owned }) => owned && name === stack));
  return source ? (
    <Notice tone="warn">
      This stack comes from the source {source.source?.name}. {effect}
    </Notice>
  ) : null;
}
