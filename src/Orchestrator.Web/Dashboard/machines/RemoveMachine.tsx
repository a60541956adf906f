import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action, Outcome } from "../ui/Action";
import type { Values } from "../ui/Form";
import { CheckField } from "../ui/fields";
import { Loaded, Notice, Warnings } from "../ui/Loaded";
import { linkTo } from "../ui/route";

type Volume = Message<"ClusterVolume">;

export function RemoveMachine({ node: { id, hostname } }: { node: Message<"Node"> }) {
  if (!may("own")) return null;
  const remove = async ({ force }: Values) => {
    await callApi("Api/RemoveNode", { node: id, force: !!force });
    location.hash = linkTo("machines");
    const lost = volumesOn(id, (await callApi("Api/ListVolumes", {})).volumes).filter(({ copy }) => copy?.removedNode);
    return lost.length > 0 && new Outcome(`${hostname} is removed`, <Warnings texts={lost.map(describeLoss)} />);
  };
  return (
    <Action
      label="Remove"
      tone="danger"
      confirmName={hostname}
      title={`Remove ${hostname} from the cluster?`}
      command={({ force }) => ["node", "rm", hostname, ...(force ? ["--force"] : [])]}
      run={remove}
    >
      <p>The machine must be down, or drained and empty. It loses its labels, and needs a join token to come back.</p>
      <Loss id={id} />
      <CheckField label="It is off and stays off: replace its replicas at once" name="force" />
    </Action>
  );
}

function Loss({ id }: { id: string }) {
  return (
    <Loaded result={useCall("Api/ListVolumes", {}, 0)}>
      {({ volumes }) => {
        const names = volumesOn(id, volumes).map(({ name }) => name);
        return names.length > 0 && <Notice tone="warn">The cluster loses its files of {names.join(", ")}.</Notice>;
      }}
    </Loaded>
  );
}

function volumesOn(id: string, volumes: Volume[]): Volume[] {
  return volumes.filter(({ copy }) => copy?.nodeId === id && !copy.leftBehind);
}

function describeLoss({ name, standby }: Volume): string {
  const way = standby
    ? "Fail over to its standby"
    : "Restore a backup, or remove the volume to begin with an empty one,";
  return `The services of ${name} wait for its files. ${way} on the page Volumes.`;
}
