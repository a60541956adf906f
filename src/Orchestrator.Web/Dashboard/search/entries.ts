import { clusterStore, hostOf, listServices, listStacks, type Service } from "../api/cluster";
import { may, mayAnywhere } from "../api/session";
import type { Message } from "../api/types";
import { hasEnded } from "../services/states";
import { mayOnSource } from "../sources/states";
import { isStackStopped } from "../stacks/stops";
import { formatEnum } from "../ui/format";
import { linkTo } from "../ui/route";
import type { Entry } from "./rank";

export interface Lists {
  stacks?: Message<"Stack">[];
  volumes?: Message<"ClusterVolume">[];
  trash?: Message<"ReplacedFiles">[];
  schedules?: Message<"VolumeSchedule">[];
  secrets?: Message<"SecretStatus">[];
  sources?: Message<"SourceStatus">[];
  users?: Message<"User">[];
  channels?: Message<"AlertChannel">[];
}

/** An action with its condition, its title, and the first words of its command. */
type Offer = [isOffered: unknown, title: string, words: string];

/** Lists all objects, and the actions that the user's roles allow on them. */
export function listEntries(lists: Lists): Entry[] {
  const { nodes, replicas } = clusterStore.value;
  const stacks = new Set([...listStacks(), ...(lists.stacks ?? []).map(({ name }) => name)]);
  const byStack = Map.groupBy(listServices(), ({ stack }) => stack);
  return [
    ...[...stacks].flatMap((stack) => ofStack(stack, byStack.get(stack) ?? [])),
    ...listServices().flatMap(ofService),
    ...[...replicas.values()].filter((replica) => !hasEnded(replica)).flatMap(ofReplica),
    ...[...nodes.values()].flatMap(ofMachine),
    ...(lists.volumes ?? []).flatMap((volume) => ofVolume(volume, lists)),
    ...[...new Set(lists.trash?.map(({ volume }) => volume))].map((volume) => ({
      kind: "trash",
      title: volume,
      detail: "in the trash",
      link: linkTo("volumes", { volume }),
    })),
    ...(lists.secrets ?? []).flatMap(({ secret }) => (secret && !secret.stack ? ofSharedSecret(secret.name) : [])),
    ...(lists.stacks ?? []).flatMap(({ name, spec }) => (spec?.secrets ?? []).map((own) => ofOwnSecret(name, own))),
    ...(lists.sources ?? []).flatMap(({ source }) => (source ? ofSource(source) : [])),
    ...(lists.users ?? []).flatMap(ofUser),
    ...(lists.channels ?? []).flatMap(ofChannel),
    ...actions(
      "access",
      [may("own"), "Invite a user", "user add"],
      [mayAnywhere("own"), "Create a token", "token create"],
    ),
    ...actions("secrets", [may("secrets"), "Create a secret", "Create secret"]),
    ...actions("sources", [mayAnywhere("deploy"), "Add a Git source", "git add"]),
    ...actions("channels", [may("own"), "Add an alert channel", "Add channel"]),
    ...actions("cluster", [may("own"), "Add a login for a registry", "login"]),
    ...actions("cluster", [may("own"), "Schedule backups of the cluster", "cluster backup schedule"]),
  ];
}

function ofStack(stack: string, services: Service[]): Entry[] {
  const hasStopped = services.some(({ stopped }) => stopped);
  const operates = may("operate", stack) && services.length > 0;
  return [
    { kind: "stack", title: stack, link: linkTo(`stacks/${stack}`) },
    ...jump(may("deploy", stack), `Edit ${stack}`, linkTo(`edit/${stack}`), "its compose file"),
    ...jump(may("logs", stack), `Logs of ${stack}`, linkTo("logs", { stack })),
    ...actions(
      `stacks/${stack}`,
      [operates && !isStackStopped(services), `Stop ${stack}`, `stack stop ${stack}`],
      [operates && hasStopped, `Start ${stack}`, `stack start ${stack}`],
      [may("deploy", stack), `Remove ${stack}`, `stack rm ${stack}`],
    ),
    ...actions(
      "policies",
      [may("own") && services.length, `Give ${stack} a permit`, `stack allow ${stack}`],
      [may("own") && services.length, `Set the quota of ${stack}`, `stack quota ${stack}`],
    ),
  ];
}

function ofService({ id, stack, name, spec, rollout, history, removing, stopped }: Service): Entry[] {
  const operates = may("operate", stack) && !removing && !stopped;
  const steers = operates && !spec?.job;
  const isPaused = rollout?.state === "ROLLOUT_PAUSED" || rollout?.held;
  const routes = (spec?.http ?? []).map(({ host, path }) => ["route", host + (path === "/" ? "" : path)]);
  const ports = (spec?.ports ?? []).map((port) => ["port", `${port.published || port.publishedSctp}`]);
  return [
    { kind: "service", title: id, detail: spec?.container?.image, link: linkTo(`services/${id}`) },
    ...[...routes, ...ports].map(([kind = "", title = ""]) => ({ kind, title, detail: id, link: linkTo("routes") })),
    ...jump(
      may("deploy", stack),
      `Change ${id}`,
      linkTo(`edit/${stack}`, { service: name }),
      "edit tag, variable, limit",
    ),
    ...jump(may("logs", stack), `Logs of ${id}`, linkTo("logs", { source: id })),
    ...actions(
      `services/${id}`,
      [operates && spec?.job, `Run ${id} now`, `service run ${id}`],
      [steers, `Restart ${id}`, `rollout restart ${id}`],
      [steers && spec?.mode === "REPLICATED", `Scale ${id}`, `service scale ${id}`],
      [steers && history.some(({ good }) => good), `Roll back ${id}`, `rollback ${id}`],
      [steers && rollout?.state === "ROLLOUT_CANARY", `Promote ${id}`, `rollout promote ${id}`],
      [steers && rollout?.state === "ROLLOUT_RUNNING" && !isPaused, `Pause ${id}`, `rollout pause ${id}`],
      [steers && isPaused, `Resume ${id}`, `rollout resume ${id}`],
    ),
  ];
}

function ofReplica(replica: Message<"Replica">): Entry[] {
  const { id, serviceId, slot, stack, observed } = replica;
  const title = `${serviceId}.${slot}`;
  return [
    { kind: "replica", title, detail: `${hostOf(replica)} ${id}`, link: linkTo(`replicas/${id}`) },
    ...jump(may("shell", stack) && observed?.state === "RUNNING", `Open a shell in ${title}`, linkTo(`shell/${id}`)),
  ];
}

function ofMachine({ hostname, availability, description }: Message<"Node">): Entry[] {
  const page = `machine/${hostname}`;
  return [
    { kind: "machine", title: hostname, detail: description?.address, link: linkTo(page) },
    { kind: "forecast", title: `Forecast for ${hostname}`, detail: "what its loss would cost", link: linkTo(page) },
    ...actions(
      page,
      [may("operate") && availability !== "DRAIN", `Drain ${hostname}`, `node drain ${hostname}`],
      [may("operate") && availability === "DRAIN", `Activate ${hostname}`, `node activate ${hostname}`],
      [may("operate"), `Label ${hostname}`, `node label ${hostname}`],
      [may("own"), `Remove machine ${hostname}`, `node rm ${hostname}`],
    ),
  ];
}

function ofVolume({ name, stack, hostname, standby, copy }: Message<"ClusterVolume">, lists: Lists): Entry[] {
  const page = `volumes/${name}`;
  const own = { kind: "volume", title: name, detail: hostname, link: linkTo(page) };
  // The user must choose among several copies on the volume's page.
  if (lists.volumes?.some((other) => other.name === name && other.hostname !== hostname)) return [own];
  const hasSchedule = lists.schedules?.some(({ volume }) => volume === name);
  const isLost = clusterStore.value.nodes.get(copy?.nodeId ?? "")?.status !== "NODE_READY";
  return [
    own,
    ...jump(
      may("own", stack) && (hasSchedule || standby),
      `Restore ${name}`,
      linkTo(page),
      "from a backup or snapshot",
    ),
    ...actions(
      page,
      [may("operate", stack) && hasSchedule, `Back up ${name} now`, "volume backup now"],
      [may("own"), `Schedule backups of ${name}`, "volume backup schedule"],
      [may("own", stack) && standby && isLost, `Fail over ${name}`, "volume failover"],
      [may("operate", stack) && !isLost, `Move ${name}`, "volume move"],
      [may("own", stack), `Remove volume ${name}`, "volume rm"],
    ),
  ];
}

function ofSharedSecret(name: string): Entry[] {
  return [
    { kind: "secret", title: name, link: linkTo("secrets") },
    ...actions(
      "secrets",
      [true, `Replace secret ${name}`, `secret create ${name} FILE --replace`],
      [true, `Remove secret ${name}`, `secret rm ${name}`],
    ),
  ];
}

function ofOwnSecret(stack: string, { kind, name }: Message<"SecretSpec">): Entry {
  const page = kind === "SECRET" && may("secrets", stack) ? "secrets" : `stacks/${stack}`;
  return { kind: formatEnum(kind).toLowerCase(), title: `${stack}/${name}`, link: linkTo(page) };
}

function ofSource(source: Message<"GitSource">): Entry[] {
  const { name, paused, settings } = source;
  const [operates, deploys] = [mayOnSource("operate", source), mayOnSource("deploy", source)];
  return [
    { kind: "source", title: name, detail: settings?.url, link: linkTo(`sources/${name}`) },
    ...actions(
      `sources/${name}`,
      [operates && !paused, `Sync source ${name}`, `git sync ${name}`],
      [operates && !paused, `Pause source ${name}`, `git pause ${name}`],
      [operates && paused, `Resume source ${name}`, `git resume ${name}`],
      [deploys, `Change source ${name}`, `git set ${name}`],
      [deploys, `Remove source ${name}`, `git rm ${name}`],
    ),
  ];
}

function ofUser({ name }: Message<"User">): Entry[] {
  return [
    { kind: "user", title: name, link: linkTo("access") },
    ...actions(
      "access",
      [true, `Change the roles of ${name}`, `user set ${name}`],
      [true, `Reset the password of ${name}`, `user reset ${name}`],
      [true, `Remove user ${name}`, `user rm ${name}`],
    ),
  ];
}

function ofChannel({ name }: Message<"AlertChannel">): Entry[] {
  return [
    { kind: "channel", title: name, link: linkTo("channels") },
    ...actions(
      "channels",
      [true, `Test channel ${name}`, `alert test ${name}`],
      [true, `Remove channel ${name}`, `alert channel rm ${name}`],
    ),
  ];
}

/** The link only makes the page open the action's dialog. */
function actions(page: string, ...offers: Offer[]): Entry[] {
  return offers.flatMap(([isOffered, title, words]) => jump(isOffered, title, linkTo(page, { do: words })));
}

function jump(isOffered: unknown, title: string, link: string, detail?: string): Entry[] {
  return isOffered ? [{ kind: "action", title, link, detail }] : [];
}
