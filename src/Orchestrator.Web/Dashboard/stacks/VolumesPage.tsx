import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import { formatBytes } from "../ui/format";
import { Loaded, Warnings } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Badge, Command, Prose } from "../ui/marks";
import { linkTo, routeStore } from "../ui/route";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";

type Volume = Message<"ClusterVolume">;
type Schedule = Message<"VolumeSchedule">;

const volumeColumns: Column<Volume>[] = [
  textColumn("Volume", (volume) => volume.name),
  textColumn(
    "Machine",
    (volume) => volume.hostname,
    (volume) => linkTo(`machine/${volume.hostname}`),
  ),
  textColumn("Used by", (volume) => (volume.usedBy.length ? volume.usedBy : volume.services).join(", ")),
  { title: "Standby", cell: ({ standby }) => standby && <Standby status={standby} /> },
  {
    title: "Size",
    kind: "number",
    sort: (volume) => Number(volume.sizeBytes),
    cell: (volume) => volume.problem || formatBytes(Number(volume.sizeBytes)),
  },
];

export function VolumesPage() {
  const { volume, node } = routeStore.use().query;
  // The nodes walk through all files to find the sizes.
  const volumes = useCall("Api/ListVolumes", { sizes: true }, 120_000);
  const current = useCall("Api/ListVolumes", {}, 3000);
  const backups = useCall("Api/ListVolumeBackups", {});
  return (
    <Page title="Volumes" about="Each volume has its files on one machine. A standby keeps a recent copy.">
      <Card title="All volumes">
        <Loaded result={current}>
          {(list) => (
            <Table
              rows={list.volumes.map((row) => withSize(row, volumes.data?.volumes ?? []))}
              columns={volumeColumns}
              keyOf={(row) => `${row.name} ${row.hostname}`}
              empty="No service has a volume yet."
            />
          )}
        </Loaded>
      </Card>
      <Card title="Backups">
        <Loaded result={backups}>
          {({ schedules, unscheduled }) => (
            <>
              <Warnings
                texts={unscheduled.length ? [`These volumes have no regular backup: ${unscheduled.join(", ")}`] : []}
              />
              <Table
                rows={schedules}
                columns={scheduleColumns(volumes.data?.volumes ?? [])}
                keyOf={(row) => `${row.volume} ${row.node}`}
                empty={<Prose text="Start regular backups with `orc volume backup schedule`." />}
              />
            </>
          )}
        </Loaded>
      </Card>
      {volume && <StoredBackups volume={volume} node={node} />}
    </Page>
  );
}

function withSize(volume: Volume, measured: Volume[]): Volume {
  const same = measured.find(({ name, hostname }) => name === volume.name && hostname === volume.hostname);
  return same ? { ...volume, sizeBytes: same.sizeBytes, problem: same.problem } : { ...volume, problem: "…" };
}

function Standby({ status: { hostname, lagMs, problem } }: { status: Message<"StandbyStatus"> }) {
  const lag = lagMs === undefined ? "No copy" : `${(Number(lagMs) / 1000).toFixed(1)} s behind`;
  return (
    <>
      {hostname} <Badge tone={problem ? "bad" : "good"}>{lag}</Badge> <Prose text={problem} />
    </>
  );
}

function scheduleColumns(volumes: Volume[]): Column<Schedule>[] {
  return [
    textColumn(
      "Volume",
      ({ volume, node }) => (node ? `${volume} on ${node}` : volume),
      ({ volume, node }) => linkTo("volumes", { volume, node }),
    ),
    {
      title: "State",
      cell: ({ record }) =>
        record?.failed ? (
          <>
            <Badge tone="bad">Failed</Badge> <Prose text={record.failed.error} />
          </>
        ) : (
          <Badge tone="good">Stored</Badge>
        ),
    },
    timeColumn("Last backup", ({ record }) => record?.done?.atMs),
    textColumn("Schedule", ({ record }) => record?.plan?.schedule ?? ""),
    textColumn("Place", ({ record }) => record?.plan?.place ?? ""),
    actionColumn(
      ({ volume, node }) =>
        may("operate", volumes.find(({ name }) => name === volume)?.stack) && (
          <Action
            label="Back up now"
            title={`Back up ${volume} now?`}
            command={() => ["volume", "backup", "now", node ? `${volume}@${node}` : volume]}
            run={() => callApi("Api/BackupVolume", { volume, node })}
          />
        ),
    ),
  ];
}

function StoredBackups({ volume, node }: { volume: string; node?: string }) {
  const columns: Column<Message<"StoredBackup">>[] = [
    textColumn("Backup", (backup) => backup.name),
    timeColumn("Made", (backup) => backup.atMs),
  ];
  return (
    <Card title={`Stored backups of ${volume}`} actions={<Command words={["volume", "backup", "ls", volume]} />}>
      <Loaded result={useCall("Api/ListVolumeBackups", { volume, node }, 60_000)}>
        {({ backups }) => (
          <Table rows={backups} columns={columns} keyOf={(backup) => backup.name} empty="No backup is stored." />
        )}
      </Loaded>
    </Card>
  );
}
