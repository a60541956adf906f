import { clusterStore } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { subjectOf } from "../api/usage";
import { useCall } from "../api/useCall";
import { Charts } from "../history/Charts";
import { formatNumber, formatPercent } from "../ui/format";
import { Empty, Loaded } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Badge, Command, Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import { type Column, numberColumn, Table, textColumn } from "../ui/Table";
import { nameOf, ReplicaLinks } from "./ReplicaTable";
import { limitsOf } from "./settings";
import { detailOf, StateBadge, stateOfReplica } from "./states";

const columns: Column<Message<"NodeVerdict">>[] = [
  textColumn(
    "Machine",
    (node) => node.hostname,
    (node) => linkTo(`machine/${node.hostname}`),
  ),
  {
    title: "Verdict",
    cell: (node) => (
      <>
        <Badge tone={node.current ? "good" : node.refusal ? "warn" : "idle"}>
          {node.current ? "Placed here" : node.refusal ? "Refused" : "Possible"}
        </Badge>{" "}
        <Prose text={node.refusal || node.startFailure || node.drawback} />
        <small class="detail">
          <Prose text={node.remedy && `Remedy: ${node.remedy}`} />
        </small>
      </>
    ),
  },
  numberColumn("Others of this service", (node) => (node.refusal ? undefined : node.ofService), formatNumber),
  numberColumn("Free room", (node) => (node.refusal ? undefined : node.freePermille / 2000), formatPercent),
];

export function ReplicaPage({ id }: { id: string }) {
  const replica = clusterStore.use().replicas.get(id);
  const why = useCall("Api/WhyReplica", { replica: id });
  if (!replica)
    return (
      <Page title="Replica">
        <Empty>
          The cluster has no such replica now. The search may still find{" "}
          <a href={linkTo("logs", { source: id })}>its log</a>.
        </Empty>
      </Page>
    );
  const service = clusterStore.value.services.get(replica.serviceId);
  const known = clusterStore.value.nodes.get(replica.nodeId)?.description?.gpus ?? [];
  const gpus = replica.gpus.map((position) => known[position] ?? `number ${position}`);
  const about = (
    <>
      <StateBadge state={stateOfReplica(replica)} />
      <span>
        <Prose text={detailOf(replica)} />
      </span>
      <a href={linkTo(`services/${replica.serviceId}`)}>Service</a>
      {may("deploy", replica.stack) && service && !service.run && (
        <a href={linkTo(`edit/${replica.stack}`, { service: replica.service })}>Edit the service</a>
      )}
      <ReplicaLinks replica={replica} />
    </>
  );
  return (
    <Page title={nameOf(replica)} about={about}>
      <Card title="Placement" actions={<Command words={["why", nameOf(replica)]} />}>
        <Loaded result={why}>
          {({ nodes, size }) => (
            <>
              <p>In the ranking, {size}.</p>
              {gpus.length > 0 && <p>Its GPUs are {gpus.join(", ")}.</p>}
              <Table rows={nodes} columns={columns} keyOf={(node) => node.nodeId} empty="The cluster has no workers." />
            </>
          )}
        </Loaded>
      </Card>
      <Charts
        subject={subjectOf(replica)}
        shown={["cpu", "memory", "restarts", "network", "disk"]}
        limits={service && limitsOf(service, 1)}
        stack={replica.stack}
      />
    </Page>
  );
}
