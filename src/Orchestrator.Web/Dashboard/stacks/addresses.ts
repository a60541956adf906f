import { clusterStore } from "../api/cluster";
import type { Message } from "../api/types";

/** The attributes of a link to an application, which must learn nothing about the dashboard. */
export const outward = { target: "_blank", rel: "noreferrer" } as const;

/** A wildcard below a domain has no address. */
export function addressOfRoute({ host, path, certificate, ordered }: Message<"HttpRoute">): string | undefined {
  return addressOf(!!certificate || ordered, host === "*" ? findWorker() : host, path.startsWith("/") ? path : "/");
}

/** A browser reaches only TCP, and no port on the loopback address of a worker. */
export function addressOfPort(
  service: string,
  { published, target, protocol, mode, hostIp }: Message<"PortSpec">,
): string | undefined {
  if (protocol !== "TCP" || !published || /^127\.|^::1$/.test(hostIp)) return undefined;
  const host = ["", "0.0.0.0", "::"].includes(hostIp) ? findWorker(mode === "HOST" ? service : undefined) : hostIp;
  return addressOf(target % 1000 === 443, host, `:${published}/`);
}

function addressOf(isSecure: boolean, host: string | undefined, rest: string): string | undefined {
  if (!host || !/^[\w.:-]+$/.test(host)) return undefined;
  return `${isSecure ? "https" : "http"}://${host.includes(":") ? `[${host}]` : host}${rest}`;
}

// The browser is known to reach the dashboard's own host, so that comes first if it is a worker.
function findWorker(service?: string): string | undefined {
  const { nodes, replicas } = clusterStore.value;
  const own = service
    ? [...replicas.values()].filter((one) => one.serviceId === service && one.observed?.state === "RUNNING")
    : undefined;
  const ready = [...nodes.values()].filter(
    ({ id, status }) => status === "NODE_READY" && own?.some(({ nodeId }) => nodeId === id) !== false,
  );
  const here = location.hostname;
  const isHere = ready.some(
    ({ hostname, description }) => description?.address === here || `${here}.`.startsWith(`${hostname}.`),
  );
  return isHere ? here : ready[0]?.description?.address;
}
