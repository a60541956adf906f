import { clusterStore } from "../api/cluster";
import { may } from "../api/session";
import type { AnswerOf, Message } from "../api/types";
import { useUsage } from "../api/usage";
import { useCall } from "../api/useCall";
import { ReplicaTable } from "../services/ReplicaTable";
import { hasEnded } from "../services/states";
import { Loaded } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Badge } from "../ui/marks";
import { linkTo } from "../ui/route";
import { type Column, Table, textColumn } from "../ui/Table";
import { MachineTable } from "./MachineTable";

export function MachinesPage() {
  const usage = useUsage();
  const live = [...clusterStore.use().replicas.values()].filter((replica) => !hasEnded(replica));
  return (
    <Page title="Machines" about="CPU is counted in cores. Open a replica to see why it has its place.">
      <Card title="Workers">
        <MachineTable usage={usage} />
      </Card>
      <Card title="Use by replica">
        <ReplicaTable replicas={live} usage={usage} sortBy="Memory" />
      </Card>
      {may("view") && <Servers />}
    </Page>
  );
}

function Servers() {
  const columnsOf = (info: AnswerOf<"Api/GetClusterInfo">): Column<Message<"ServerMember">>[] => [
    textColumn(
      "Server",
      (server) => server.hostname,
      (server) => linkTo(`machine/${server.hostname}`),
    ),
    {
      title: "State",
      cell: ({ id }) =>
        info.unreachable.some((lost) => lost.serverId === id) ? (
          <Badge tone="bad">Unreachable</Badge>
        ) : (
          <Badge tone="good">{id === info.leaderId ? "Leader" : "Follower"}</Badge>
        ),
    },
    textColumn("Address", (server) => server.apiAddress),
  ];
  return (
    <Card title="Servers">
      <Loaded result={useCall("Api/GetClusterInfo", {})}>
        {(info) => (
          <Table rows={info.servers} columns={columnsOf(info)} keyOf={(server) => server.id} sortBy="Server" empty="" />
        )}
      </Loaded>
    </Card>
  );
}
