import { Problems } from "../alerts/Problems";
import { callApi } from "../api/client";
import { clusterStore } from "../api/cluster";
import { may } from "../api/session";
import { useUsage } from "../api/usage";
import { useCall, usePoll } from "../api/useCall";
import { Charts } from "../history/Charts";
import { ReplicaTable } from "../services/ReplicaTable";
import { hasEnded, StateBadge, stateOfNode } from "../services/states";
import { formatCount } from "../ui/format";
import { Card, Page } from "../ui/layout";
import { LossForecast } from "./LossForecast";
import { MachineLabels } from "./MachineLabels";
import { DrainAction } from "./MachineTable";
import { RemoveMachine } from "./RemoveMachine";

export function MachinePage({ id: hostname }: { id: string }) {
  const { nodes, replicas } = clusterStore.use();
  const usage = useUsage();
  const alerts = useCall("Alerting/ListAlerts", {}).data?.alerts ?? [];
  const node = [...nodes.values()].find((known) => known.hostname === hostname);
  const live = [...replicas.values()].filter((replica) => replica.nodeId === node?.id && !hasEnded(replica));
  const { address, architecture, version, gpus = [] } = node?.description ?? {};
  const facts = [address, architecture, gpus.length && formatCount(gpus.length, "GPU"), version && `orcd ${version}`]
    .filter(Boolean)
    .join(" · ");
  const servers = usePoll("servers", 30_000, async (signal) =>
    may("view") ? (await callApi("Api/GetClusterInfo", {}, signal)).servers : [],
  );
  const isServer = servers.data?.some((server) => server.hostname === hostname);
  return (
    <Page
      title={hostname}
      actions={
        node && (
          <>
            <DrainAction node={node} />
            <RemoveMachine node={node} />
          </>
        )
      }
      about={
        node ? (
          <>
            <StateBadge state={stateOfNode(node, live.length)} />
            {facts}
          </>
        ) : isServer ? (
          "A server that runs no replicas."
        ) : (
          "The cluster has no such worker now."
        )
      }
    >
      <Problems alerts={alerts.filter((alert) => alert.finding?.machine === hostname || alert.causedBy === hostname)} />
      {may("view") && (node || isServer) && <LossForecast hostname={hostname} />}
      {may("view") && !(isServer && !node) && (
        <Charts subject={`node:${hostname}`} shown={["cpu", "memory", "space", "network", "disk", "restarts"]} />
      )}
      {node && (
        <Card title="Replicas">
          <ReplicaTable replicas={live} usage={usage} sortBy="Memory" />
        </Card>
      )}
      {node && <MachineLabels node={node} />}
    </Page>
  );
}
