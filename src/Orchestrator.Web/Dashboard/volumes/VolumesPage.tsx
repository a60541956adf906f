import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Loaded, Notice } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { linkTo, routeStore } from "../ui/route";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";
import { BackUpNow } from "./Backups";
import { copyColumns, useVolumes, type Volume } from "./columns";
import { BackupState } from "./PlanFields";
import { Trash } from "./Trash";
import { VolumePage } from "./VolumePage";

// The name of a bind mount is a path, so it is in the query.
const linkToVolume = (volume: string) => linkTo("volumes", { volume });

const columns = [
  textColumn<Volume>(
    "Volume",
    ({ name }) => name,
    ({ name }) => linkToVolume(name),
  ),
  ...copyColumns,
];

export function VolumesPage({ id }: { id: string }) {
  const name = routeStore.use().query.volume ?? id;
  return name ? <VolumePage key={name} name={name} /> : <AllVolumes />;
}

function AllVolumes() {
  const volumes = useVolumes([]);
  return (
    <Page title="Volumes" about="Each volume has its files on one machine. Open it to back it up or to restore it.">
      <Card title="All volumes">
        <Loaded result={volumes}>
          {(rows) => (
            <Table
              rows={rows.filter(({ copy }) => !(copy?.leftBehind && copy.removedNode))}
              columns={columns}
              keyOf={(row) => `${row.name} ${row.hostname}`}
              empty="No service has a volume yet."
            />
          )}
        </Loaded>
      </Card>
      {may("view") && <Trash />}
      <Card title="Backups">
        <Loaded result={useCall("Api/ListVolumeBackups", {})}>
          {({ schedules, unscheduled }) => (
            <>
              {unscheduled.length > 0 && (
                <Notice tone="warn">These volumes have no regular backup: {unscheduled.join(", ")}</Notice>
              )}
              <Table
                rows={schedules}
                columns={scheduleColumns(volumes.data ?? [])}
                keyOf={(row) => `${row.volume} ${row.node}`}
                empty="No volume has a schedule."
              />
            </>
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

function scheduleColumns(volumes: Volume[]): Column<Message<"VolumeSchedule">>[] {
  return [
    textColumn(
      "Volume",
      ({ volume, node }) => (node ? `${volume} on ${node}` : volume),
      ({ volume }) => linkToVolume(volume),
    ),
    { title: "State", cell: (schedule) => <BackupState {...schedule} /> },
    timeColumn("Last backup", ({ record }) => record?.done?.atMs),
    textColumn("Schedule", ({ record }) => record?.plan?.schedule ?? ""),
    textColumn("Place", ({ record }) => record?.plan?.place ?? ""),
    actionColumn(({ volume, node }) => (
      <BackUpNow subject={{ volume, node, stack: volumes.find(({ name }) => name === volume)?.stack ?? "" }} />
    )),
  ];
}
