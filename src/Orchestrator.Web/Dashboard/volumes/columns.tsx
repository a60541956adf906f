import { clusterStore } from "../api/cluster";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { formatBytes, formatDuration } from "../ui/format";
import { Badge, Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import type { Column } from "../ui/Table";

export type Volume = Message<"ClusterVolume">;

export const copyColumns: Column<Volume>[] = [
  { title: "Machine", sort: ({ hostname }) => hostname, cell: (volume) => <Machine volume={volume} /> },
  { title: "Used by", sort: describeUse, cell: (volume) => <Prose text={describeUse(volume)} /> },
  { title: "Standby", cell: ({ standby }) => (standby ? <Standby status={standby} /> : "–") },
  {
    title: "Size",
    kind: "number",
    sort: (volume) => Number(volume.sizeBytes),
    cell: ({ problem, sizeBytes }) => (problem ? <span title={problem}>–</span> : formatBytes(Number(sizeBytes))),
  },
];

export function useVolumes(names: string[]) {
  // The nodes walk through all files to find the sizes.
  const measured = useCall("Api/ListVolumes", { names, sizes: true }, 120_000).data?.volumes ?? [];
  const current = useCall("Api/ListVolumes", { names }, 3000);
  return { ...current, data: current.data?.volumes.map((volume) => withSize(volume, measured)) };
}

function withSize(volume: Volume, measured: Volume[]): Volume {
  const same = measured.find(({ name, hostname }) => name === volume.name && hostname === volume.hostname);
  return { ...volume, sizeBytes: same?.sizeBytes ?? "0", problem: same?.problem ?? "It is being measured." };
}

function describeUse({ copy, doubt, usedBy, services }: Volume): string {
  if (copy?.leftBehind) return "Old files, which no service gets";
  if (copy?.removedNode) return "Its machine was removed";
  if (doubt) return "It needs a decision";
  if (copy?.held) return `It ${copy.held}`;
  return (usedBy.length ? usedBy : services).join(", ") || "No service";
}

function Machine({ volume: { hostname, copy } }: { volume: Volume }) {
  const status = clusterStore.use().nodes.get(copy?.nodeId ?? "")?.status;
  return (
    <>
      <a href={linkTo(`machine/${hostname}`)}>{hostname}</a>{" "}
      {(copy?.removedNode || status === "NODE_DOWN") && (
        <Badge tone="bad">{copy?.removedNode ? "Removed" : "Down"}</Badge>
      )}{" "}
      {copy?.server && <Badge tone="info">Shared with all machines</Badge>}
    </>
  );
}

function Standby({ status: { hostname, lagMs, problem } }: { status: Message<"StandbyStatus"> }) {
  const ms = Number(lagMs);
  const lag = ms < 90_000 ? `${(ms / 1000).toFixed(1)} s` : formatDuration(ms);
  return (
    <>
      {hostname} <Badge tone={problem ? "bad" : "good"}>{lagMs === undefined ? "No copy" : `${lag} behind`}</Badge>{" "}
      <Prose text={problem} />
    </>
  );
}
