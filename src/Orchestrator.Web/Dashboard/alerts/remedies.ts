import { clusterStore, type Service } from "../api/cluster";
import { may } from "../api/session";
import { findCrashed } from "../services/states";
import { linkTo } from "../ui/route";
import type { Alert } from "./groups";

export type Remedy = [label: string, address: string];
type Ways = (Remedy | false | undefined)[];

const machines: Remedy = ["See the machines", linkTo("machines")];
const cluster: Remedy = ["See the cluster", linkTo("cluster")];

/** Lists the places where the user can mend a problem, the best one first. Each role gets at least one. */
export function remediesOf(alert: Alert): Remedy[] {
  const service = clusterStore.value.services.get(alert.finding.about);
  const ways = [...waysOutside(alert), ...(service ? waysAt(service, alert) : [])].filter((way) => !!way);
  if (ways.length > 0) return ways;
  return [service ? ["See the service", linkTo(`services/${service.id}`)] : cluster];
}

export function linkToMachine(hostname: string): string {
  const isWorker = [...clusterStore.value.nodes.values()].some((node) => node.hostname === hostname);
  return linkTo(isWorker ? `machine/${hostname}` : "machines");
}

function waysOutside({ finding, causedBy }: Alert): Ways {
  const machine = finding.machine || causedBy;
  switch (finding.remedyKind) {
    case "REMEDY_KIND_FIND_PLACE":
      return [
        clusterStore.value.replicas.has(finding.replicaId)
          ? ["See why", linkTo(`replicas/${finding.replicaId}`)]
          : machines,
      ];
    case "REMEDY_KIND_CHECK_MACHINE":
      return [machine ? [`Check ${machine}`, linkToMachine(machine)] : machines];
    case "REMEDY_KIND_CHECK_CLUSTER":
      return [["workers", "servers", "image"].includes(finding.subject) ? machines : cluster];
    case "REMEDY_KIND_CHECK_VOLUME":
      return [["See the volume", linkTo("volumes", { volume: finding.about })]];
    case "REMEDY_KIND_CHECK_BACKUPS":
      return [["See the backups", linkTo("cluster")]];
    case "REMEDY_KIND_CHECK_ROUTE":
      return [["See the routes", linkTo("routes")]];
    case "REMEDY_KIND_CHECK_SOURCE":
      return [["See the sources", linkTo("sources")]];
    case "REMEDY_KIND_CHECK_CHANNEL":
      return [may("own") && ["See the channels", linkTo("channels")]];
    case "REMEDY_KIND_CHECK_IMAGE":
      return [["See new images", linkTo("images")]];
    case "REMEDY_KIND_CHECK_SECRET":
      return [may("secrets") && ["See the secrets", linkTo("secrets")]];
    case "REMEDY_KIND_CHECK_ACCESS":
      return [["See the access", linkTo("access")]];
    default:
      return [];
  }
}

function waysAt(service: Service, { finding }: Alert): Ways {
  const { id, stack, name, rollout, history } = service;
  // The lines of healthy replicas would bury those of the one that has crashed.
  const crashed = finding.subject === "route" ? undefined : findCrashed(service);
  const log: Ways[0] = may("logs", stack) && ["Read the log", linkTo("logs", { stack, source: crashed?.id ?? id })];
  const edit = (label: string): Ways[0] => may("deploy", stack) && [label, linkTo(`edit/${stack}`, { service: name })];
  const act = (label: string): Ways[0] =>
    may("operate", stack) && !service.spec?.job && [label, linkTo(`services/${id}`, { do: label })];
  const isUpdating = rollout?.state !== "ROLLOUT_COMPLETE" && !rollout?.rolledBack;
  const rollBack = isUpdating && history.some((version) => version.good) && act("Roll back");
  switch (finding.remedyKind) {
    case "REMEDY_KIND_READ_LOG":
      return [log, rollBack];
    case "REMEDY_KIND_RAISE_MEMORY":
      return [edit("Raise the limit"), rollBack];
    case "REMEDY_KIND_EDIT_STACK":
      return [edit("Edit the service"), linkToData(service, "See its data")];
    case "REMEDY_KIND_FIND_PLACE":
      return [edit("Edit the service"), linkToData(service, "Move its data")];
    case "REMEDY_KIND_ROLL_BACK":
      return [rollBack, log];
    case "REMEDY_KIND_RESTART":
      return [act("Restart"), edit("Edit the service")];
    case "REMEDY_KIND_CHECK_MACHINE":
      return [linkToData(service, "Recover its data")];
    default:
      return [];
  }
}

// Lost data comes back by a failover or from a backup.
function linkToData({ spec, stack }: Service, label: string): Ways[0] {
  const names = (spec?.container?.mounts ?? [])
    .filter(({ type, source, ephemeral, readOnly }) => source && (type === "BIND" ? !readOnly : !ephemeral))
    .map(({ type, volumeId, external, source }) =>
      type === "BIND" ? source : volumeId || (external ? source : `${stack}_${source}`),
    );
  const volume = names.length === 1 && !spec?.stableIdentity ? names[0] : undefined;
  return names.length > 0 && [label, linkTo("volumes", { volume })];
}
