import { clusterStore, type Service } from "../api/cluster";
import type { Message } from "../api/types";
import { isResting, stateOfService } from "../services/states";
import { addressOfPort, addressOfRoute } from "../stacks/addresses";
import { formatEnum } from "../ui/format";
import type { Tone } from "../ui/marks";
import { linkTo } from "../ui/route";
import type { Row } from "./layout";

type State = [tone: Tone, label: string];
type Volume = Message<"ClusterVolume">;

/** The content of a box. */
export interface Part {
  /** It stays the same while the cluster changes, so that a box keeps the focus. */
  id: string;
  kind: "service" | "route" | "port" | "volume";
  title: string;
  detail: string;
  state: State;
  link: string;
  /** The meaning of its lines, for people who do not see them. */
  relation: string;
}

/** Endpoints and volumes are undefined while they are unknown. */
export function rowsOf(services: Service[], endpoints?: Message<"EndpointStatus">[], volumes?: Volume[]): Row<Part>[] {
  return services.map((service) => {
    const { id, name, spec, status } = service;
    const needs = needsOf(service);
    const count = spec?.job ? "job" : `${status.serving}/${status.asked}`;
    const detail = `${count} · ${spec?.container?.image.replace(/^.*\/|@sha256:.*/g, "")}`;
    const relation = needs.length ? `depends on ${needs.join(", ")}` : "";
    const [state, link] = [stateOfService(service), linkTo(`services/${id}`)];
    const endpoint = endpoints?.find((known) => known.service === name);
    return {
      name,
      needs,
      service: { id, kind: "service", title: name, detail, state, link, relation },
      entrances: entrancesOf(service, endpoint),
      volumes: volumesOf(service, volumes),
    };
  });
}

function needsOf({ spec }: Service): string[] {
  const joined = [spec?.networkMode, spec?.container?.pidMode, spec?.container?.ipcMode];
  return [
    ...new Set([
      ...(spec?.dependsOn ?? []).map(({ service }) => service),
      ...joined.flatMap((mode) => /^service:(.+)/.exec(mode ?? "")?.[1] ?? []),
    ]),
  ];
}

function entrancesOf(service: Service, endpoint?: Message<"EndpointStatus">): Part[] {
  const { id, name, spec } = service;
  const shared = { state: stateOfEntrance(service, endpoint), relation: `leads to ${name}` };
  const routes = (spec?.http ?? []).map(({ host, path, port, certificate, ordered }) => ({
    kind: "route" as const,
    title: host + (path === "/" ? "" : path),
    detail: `${certificate || ordered ? "HTTPS" : "HTTP"}${port ? ` to ${port}` : ""}`,
  }));
  const ports = (spec?.ports ?? []).map(({ published, publishedSctp, protocol, target }) => ({
    kind: "port" as const,
    title: `${published || publishedSctp}/${formatEnum(protocol).toLowerCase()}`,
    detail: `to port ${target}`,
  }));
  const addresses = [
    ...(spec?.http ?? []).map(addressOfRoute),
    ...(spec?.ports ?? []).map((port) => addressOfPort(id, port)),
  ];
  return [...routes, ...ports].map((part, index) => ({
    id: `${id} in ${index}`,
    link: addresses[index] ?? linkTo("routes"),
    ...part,
    ...shared,
  }));
}

function stateOfEntrance(service: Service, endpoint?: Message<"EndpointStatus">): State {
  if (isResting(service)) return stateOfService(service);
  if (!endpoint) return ["idle", "Unknown"];
  const serving = endpoint.backends.filter((backend) => backend.serving).length;
  if (serving > 0) return ["good", `${serving} serving`];
  return [service.status.asked > 0 ? "bad" : "idle", "0 serving"];
}

function volumesOf({ id, name, stack, spec }: Service, volumes?: Volume[]): Part[] {
  const mounts = (spec?.container?.mounts ?? []).filter(({ type, source }) => type === "VOLUME" && source);
  return mounts.map(({ source, target, external, volumeId }) => {
    const volume = volumeId || (external ? source : `${stack}_${source}`);
    const copies = volumes?.filter((copy) => isCopyOf(copy.name, volume));
    const hosts = [...new Set(copies?.map((copy) => copy.hostname))].join(", ");
    return {
      id: `${id} at ${target}`,
      kind: "volume",
      title: source,
      detail: hosts ? `${target} · ${hosts}` : target,
      state: stateOfVolume(copies),
      link: linkTo(copies?.[0] ? `volumes/${copies[0].name}` : "volumes"),
      relation: `is mounted by ${name}`,
    };
  });
}

// A name can have a placeholder, which gives each slot its own volume.
function isCopyOf(name: string, volume: string): boolean {
  const fixed = volume.split(/\{\{.*?\}\}/).map((text) => text.replace(/[^\w-]/g, "\\$&"));
  return new RegExp(`^${fixed.join(".+")}$`).test(name);
}

function stateOfVolume(copies?: Volume[]): State {
  if (!copies) return ["idle", "Unknown"];
  if (copies.length === 0) return ["idle", "Not made yet"];
  const down = [...clusterStore.value.nodes.values()].filter((node) => node.status === "NODE_DOWN");
  if (copies.some((copy) => down.some((node) => node.hostname === copy.hostname))) return ["bad", "Machine is down"];
  if (copies.some((copy) => copy.doubt)) return ["bad", "In doubt"];
  if (copies.some((copy) => copy.standby?.problem)) return ["warn", "Standby fails"];
  if (copies.some((copy) => copy.standby)) return ["good", "Has a standby"];
  return copies.some((copy) => copy.usedBy.length > 0) ? ["good", "In use"] : ["idle", "Stored"];
}
