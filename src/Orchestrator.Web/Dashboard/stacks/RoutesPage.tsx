import { Problems } from "../alerts/Problems";
import { nowMs } from "../api/client";
import { clusterStore } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { type Metric, useUsage } from "../api/usage";
import { useCall } from "../api/useCall";
import { Charts } from "../history/Charts";
import { isResting, StateBadge, stateOfService } from "../services/states";
import { formatEnum, formatLatency, formatNumber } from "../ui/format";
import { Loaded } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Badge, Prose } from "../ui/marks";
import { linkTo, routeStore } from "../ui/route";
import { actionColumn, type Column, numberColumn, Table, textColumn, timeColumn } from "../ui/Table";

interface Entrance {
  name: string;
  service: string;
  target: number;
  serving: number;
  isClosed?: boolean;
}

const shared: Column<Entrance>[] = [
  textColumn(
    "Service",
    ({ service, target }) => (target ? `${service}:${target}` : service),
    ({ service }) => linkTo(`services/${service}`),
  ),
  {
    title: "Backends",
    sort: ({ serving }) => serving,
    cell: ({ service: id, serving, isClosed }) => {
      if (isClosed) return <Badge tone="bad">Port closed</Badge>;
      const service = clusterStore.value.services.get(id);
      if (service && isResting(service)) return <StateBadge state={stateOfService(service)} />;
      return <Badge tone={serving ? "good" : "bad"}>{serving} serving</Badge>;
    },
  },
];
const certificateColumns: Column<Message<"CertificateStatus">>[] = [
  textColumn("Host", ({ host }) => host),
  {
    title: "State",
    cell: ({ expiresMs, failure, secret }) => (
      <>
        {secret && failure ? (
          <Badge tone="bad">Wrong host</Badge>
        ) : Number(expiresMs) > nowMs() ? (
          <Badge tone="good">Valid</Badge>
        ) : (
          <Badge tone="bad">{Number(expiresMs) ? "Expired" : "Missing"}</Badge>
        )}{" "}
        <Prose text={failure} />
      </>
    ),
  },
  textColumn("Source", ({ secret }) => (secret ? `secret ${secret}` : "ordered by the cluster")),
  timeColumn("Expires", ({ expiresMs }) => expiresMs),
];

export function RoutesPage() {
  const usage = useUsage();
  const { route } = routeStore.use().query;
  const result = useCall("Api/ListEndpoints", {}, 10_000);
  const alerts = (useCall("Alerting/ListAlerts", {}).data?.alerts ?? []).filter(({ finding }) =>
    ["route", "certificate"].includes(finding?.subject ?? ""),
  );
  const judge = (entrance: Entrance) => ({
    ...entrance,
    isClosed: alerts.some(
      ({ finding }) => finding?.about === entrance.service && finding.part === `port ${entrance.target}`,
    ),
  });
  const keyOf = (entrance: Entrance) => `${entrance.service} ${entrance.name}`;
  const measured = (metric: Metric) => (entrance: Entrance) => usage(`route:${keyOf(entrance)}`, metric);
  const columns: Column<Entrance>[] = [
    textColumn(
      "Route",
      ({ name }) => name,
      (entrance) => linkTo("routes", { route: keyOf(entrance) }),
    ),
    ...shared,
    numberColumn("Requests/s", measured("requests"), formatNumber),
    numberColumn("Errors/s", measured("errors"), formatNumber),
    numberColumn("Latency p99", measured("p99"), formatLatency),
    actionColumn(
      ({ service }) =>
        may("logs", service.split("/")[0]) && (
          <a href={linkTo("logs", { source: service, show: "requests" })}>Requests</a>
        ),
    ),
  ];
  return (
    <Page title="Routes" about="Every worker accepts these requests, and passes them to a replica.">
      <Problems alerts={alerts} />
      {route && (
        <Charts title={route.replace(/^\S+ /, "")} subject={`route:${route}`} shown={["requests", "latency"]} />
      )}
      <Card title="HTTP routes">
        <Loaded result={result}>
          {({ endpoints }) => (
            <Table
              rows={endpoints.flatMap(routesOf).map(judge)}
              columns={columns}
              keyOf={keyOf}
              sortBy="Route"
              empty={<Prose text="Give a service a host name with `x-orc-http`." />}
            />
          )}
        </Loaded>
      </Card>
      <Card title="Certificates">
        <Loaded result={useCall("Alerting/ListCertificates", {}, 10_000)}>
          {({ certificates }) => (
            <Table
              rows={certificates}
              columns={certificateColumns}
              keyOf={({ service, host }) => service + host}
              sortBy="Expires"
              empty="No route has a certificate."
            />
          )}
        </Loaded>
      </Card>
      <Card title="Published ports">
        <Loaded result={result}>
          {({ endpoints }) => (
            <Table
              rows={endpoints.flatMap(portsOf)}
              columns={[textColumn<Entrance>("Port", ({ name }) => name), ...shared]}
              keyOf={keyOf}
              sortBy="Port"
              empty="No service publishes a port."
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

function routesOf(endpoint: Message<"EndpointStatus">): Entrance[] {
  return endpoint.http.map(({ host, path, options, port, optionsPort }) => {
    const match = formatEnum(options?.match ?? "").toLowerCase();
    const suffix = match === "exact" || (match === "prefix" && path !== "/") ? ` (${match})` : "";
    return entranceOf(endpoint, host + path + suffix, optionsPort || port);
  });
}

function portsOf(endpoint: Message<"EndpointStatus">): Entrance[] {
  return endpoint.ports.map((port) =>
    entranceOf(
      endpoint,
      `${port.published || port.publishedSctp}/${formatEnum(port.protocol).toLowerCase()}` +
        (port.mode === "HOST" ? " (only on the machines of its replicas)" : ""),
      port.target,
    ),
  );
}

function entranceOf({ stack, service, backends }: Message<"EndpointStatus">, name: string, target: number): Entrance {
  return {
    name,
    target,
    service: `${stack}/${service}`,
    serving: backends.filter((backend) => backend.serving).length,
  };
}
