import { callApi } from "../api/client";
import { clusterStore, listServices } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall, usePoll } from "../api/useCall";
import { Action, Outcome } from "../ui/Action";
import { DryRun } from "../ui/DryRun";
import type { Values } from "../ui/Form";
import { CheckField, ChoiceField } from "../ui/fields";
import { formatDuration } from "../ui/format";
import { Loaded, Notice, Warnings } from "../ui/Loaded";
import { linkTo } from "../ui/route";
import { toFlags } from "../ui/words";
import { listMachines, transfer } from "./transfer";

type Volume = Message<"ClusterVolume">;

export function CopyActions({ volume }: { volume: Volume }) {
  const { stack, copy, standby } = volume;
  const isLost = clusterStore.use().nodes.get(copy?.nodeId ?? "")?.status !== "NODE_READY";
  const isCurrent = !copy?.leftBehind;
  return (
    <>
      {isCurrent && isLost && standby && may("own", stack) && <Failover name={volume.name} />}
      {isCurrent && !isLost && may("operate", stack) && <Move volume={volume} />}
      <AddStandby volume={volume} />
      {may("own", stack) && <Remove volume={volume} />}
    </>
  );
}

/** Leads to the plan of an edit that gives the volume a standby. A path or an unnamed volume can have none. */
export function AddStandby({ volume, isNamed }: { volume: Volume; isNamed?: boolean }) {
  const { name, stack, standby, copy, services } = volume;
  const mounts = listServices().flatMap((each) => (services.includes(each.id) && each.spec?.container?.mounts) || []);
  const isDeclared = mounts.some(({ volumeId, source }) => name === (volumeId || `${stack}_${source}`));
  if (standby || copy?.leftBehind || !isDeclared || !may("deploy", stack)) return null;
  return <a href={linkTo(`edit/${stack}`, { standby: name })}>Add a standby{isNamed && ` for ${name}`}</a>;
}

function Failover({ name }: { name: string }) {
  const failOver = async ({ token }: Values) => {
    if (!token) throw new Error("the cluster offers no failover yet");
    const { volumes, to } = await callApi("Api/FailoverVolume", { name, token });
    return new Outcome(`${volumes.join(", ")} continues on ${to}`, <p>Its services start there.</p>);
  };
  return (
    <Action
      label="Fail over"
      tone="danger"
      confirmName={name}
      title={`Continue ${name} from its standby?`}
      command={() => ["volume", "failover", name]}
      run={failOver}
    >
      <FailoverPlan name={name} />
    </Action>
  );
}

// It asks only until it has an offer, because the token must stand for the loss that the user has read.
function FailoverPlan({ name }: { name: string }) {
  const result = usePoll<Message<"FailoverVolumeResponse">>(
    name,
    0,
    async (signal, offer) => offer ?? callApi("Api/FailoverVolume", { name }, signal),
  );
  return (
    <Loaded result={result}>
      {({ volumes, from, to, ageMs, lossMs, warnings, token }) => (
        <>
          <p>
            The copy of {volumes.join(", ")} on {to} is {formatDuration(Number(ageMs))} old. A failover loses up to{" "}
            <strong>{formatDuration(Math.ceil(Number(lossMs) / 1000) * 1000)}</strong> of the writes on {from}.
          </p>
          <Warnings texts={warnings} />
          <input type="hidden" name="token" value={token} />
        </>
      )}
    </Loaded>
  );
}

function Move({ volume: { name, hostname: from } }: { volume: Volume }) {
  return (
    <Action
      label="Move"
      title={`Move ${name} away from ${from}`}
      command={({ to, stop }) => ["volume", "move", name, to || "NODE", ...toFlags({ from, stop: !!stop })]}
      run={({ to, stop }, report) => transfer("Api/MoveVolume", { name, from, to, stop: !!stop }, name, report)}
    >
      <ChoiceField
        label="New machine"
        name="to"
        options={[["", "Choose…"], ...listMachines().filter(([machine]) => machine !== from)]}
        required
      />
      <CheckField label="Stop the replicas that use the volume, and start them there" name="stop" isSet />
      <Companions name={name} from={from} />
    </Action>
  );
}

// A replica needs all its volumes on one machine.
function Companions({ name, from }: { name: string; from: string }) {
  const here = useCall("Api/ListVolumes", {}).data?.volumes.filter(({ hostname }) => hostname === from) ?? [];
  const own = here.find((volume) => volume.name === name);
  const others = here.filter((other) => other !== own && other.usedBy.some((user) => own?.usedBy.includes(user)));
  if (others.length === 0) return null;
  return (
    <Notice tone="warn">
      The same replicas also use {others.map((other) => other.name).join(", ")}, which moves along.
    </Notice>
  );
}

function Remove({ volume: { name, hostname, copy, services, usedBy } }: { volume: Volume }) {
  const requestOf = ({ force }: Values) => ({ name, node: copy?.nodeId, force: !!force });
  const users = usedBy.length ? usedBy : services;
  return (
    <Action
      label="Remove"
      tone="danger"
      confirmName={name}
      title={`Remove ${name} from ${hostname}?`}
      command={({ force }) => ["volume", "rm", name, ...toFlags({ node: hostname, force: !!force })]}
      run={(values) => callApi("Api/RemoveVolume", requestOf(values))}
    >
      {(values) => (
        <>
          <p>
            {name.startsWith("/")
              ? "The cluster forgets that this directory has data, so services may start elsewhere without it."
              : "The trash keeps its files and snapshots for a day. Stored backups stay."}
          </p>
          {users.length > 0 && <Notice tone="warn">It has the data of {users.join(", ")}.</Notice>}
          <CheckField label="Also if its machine is down, or a service then starts with an empty volume" name="force" />
          <DryRun method="DryRuns/RemoveVolume" request={{ ...requestOf(values), accept: ["protected-volume"] }} />
        </>
      )}
    </Action>
  );
}
