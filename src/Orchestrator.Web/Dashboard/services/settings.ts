import type { Service } from "../api/cluster";
import type { Message } from "../api/types";
import type { Limits } from "../history/plots";
import { formatBytes, formatNumber } from "../ui/format";
import { describeLevel, entriesOf } from "./isolation";

export type Setting = [label: string, values: string[]];

/** Lists the settings that a service has. The server has replaced the values that the role may not see. */
export function settingsOf(spec: Message<"ServiceSpec">, showsValues: boolean): Setting[] {
  const { image = "", imageDigest = "", entrypoint = [], command = [], environment = {} } = spec.container ?? {};
  const { mounts = [], secrets = [] } = spec.container ?? {};
  const files = (kind: Message<"SecretKind">) =>
    secrets.filter((file) => file.kind === kind).map(({ source, target }) => `${source} → ${target}`);
  const variables = Object.entries(environment).map(([name, value]) => (showsValues ? `${name}=${value}` : name));
  const all: Setting[] = [
    ["Image", [image, imageDigest.slice(0, 19)]],
    ["Command", [[...entrypoint, ...command].map((word) => (/^\S+$/.test(word) ? word : `"${word}"`)).join(" ")]],
    ["Variables", variables.sort()],
    ["Secret variables", Object.keys(spec.container?.secretEnvironment ?? {}).sort()],
    ["GPUs", [spec.container?.gpus ?? ""]],
    ["Mounts", mounts.map(describeMount)],
    ["Ports", spec.ports.map(describePort)],
    ["Routes", spec.http.map(describeRoute)],
    ["Secrets", files("SECRET")],
    ["Configs", files("CONFIG")],
    ["Networks", spec.networkMode ? [spec.networkMode] : spec.networks.map(({ network }) => network)],
    ["Isolation", [describeLevel(spec)]],
    ["Egress", entriesOf(spec.egress)],
    ["Demanded egress", entriesOf(spec.demandedEgress)],
    ["Depends on", spec.dependsOn.map(({ service }) => service)],
    ["Constraints", spec.constraints],
    ["Limits", describeResources(spec.limits)],
    ["Reservations", describeResources(spec.reservations)],
  ];
  return all.map(([label, values]): Setting => [label, values.filter(Boolean)]).filter(([, values]) => values.length);
}

/** Returns the limits of several replicas together, because the charts of a service show their sum. */
export function limitsOf({ spec }: Service, replicas: number): Limits {
  const count = Math.max(1, replicas);
  const total = (each = "0") => Number(each) * count;
  const label = count > 1 ? `limit of ${count} replicas` : "limit";
  return { label, cpu: total(spec?.limits?.nanoCpus) / 1e9, memory: total(spec?.limits?.memoryBytes) };
}

function describeMount({ type, source, target, readOnly, sharedVolume }: Message<"MountSpec">): string {
  const notes = `${readOnly ? " (read-only)" : ""}${sharedVolume ? " (shared by all machines)" : ""}`;
  return `${type === "TMPFS" ? "tmpfs" : source || "unnamed volume"} → ${target}${notes}`;
}

function describePort({ hostIp, published, publishedSctp, target, protocol, mode }: Message<"PortSpec">): string {
  const outside = published || publishedSctp;
  const inside = `${target}/${publishedSctp ? "sctp" : protocol.toLowerCase()}`;
  if (!outside) return inside;
  return `${hostIp && `${hostIp}:`}${outside} → ${inside}${mode === "HOST" ? " (on the replica's machine)" : ""}`;
}

function describeRoute({ host, path, port, ordered, certificate }: Message<"HttpRoute">): string {
  return `${ordered || certificate ? "https" : "http"}://${host}${path} → ${port}`;
}

function describeResources(of?: Message<"Resources">): string[] {
  const [cpus, memory, pids] = [Number(of?.nanoCpus) / 1e9, Number(of?.memoryBytes), Number(of?.pids)];
  return [
    cpus ? `cpus: ${formatNumber(cpus)}` : "",
    memory ? `memory: ${formatBytes(memory)}` : "",
    pids ? `pids: ${pids}` : "",
    ...Object.entries(of?.generic ?? {}).map(([name, count]) => `${name}: ${count}`),
  ];
}
