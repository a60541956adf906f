import { may } from "../api/session";
import { useCall } from "../api/useCall";
import { showControls } from "../ui/format";
import { Loaded, Warnings } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { RareWork } from "../ui/RareWork";
import { linkTo, routeStore } from "../ui/route";
import { actionColumn, Table } from "../ui/Table";
import { Backups } from "./Backups";
import { CopyActions } from "./CopyActions";
import { copyColumns, useVolumes, type Volume } from "./columns";
import { Snapshots } from "./Snapshots";
import { Trash } from "./Trash";

const columns = [...copyColumns, actionColumn<Volume>((volume) => <CopyActions volume={volume} />)];

export function VolumePage({ name }: { name: string }) {
  const result = useVolumes([name]);
  const copies = result.data ?? [];
  const stack = copies[0]?.stack ?? "";
  const schedules = useCall("Api/ListVolumeBackups", {}).data?.schedules.filter(({ volume }) => volume === name);
  // A volume with other files on each machine has a schedule for each.
  const current = copies.filter((volume) => !volume.copy?.leftBehind);
  const wanted = current.length > 1 ? current.map((volume) => volume.hostname) : [];
  const nodes = new Set([...(schedules?.map((schedule) => schedule.node) ?? []), ...wanted]);
  if (nodes.size === 0 && current.length > 0) nodes.add("");
  // A link to an action opens the dialog of the first card.
  const linked = routeStore.use().query.node;
  const ordered = [...nodes].sort((a, b) => Number(b === linked) - Number(a === linked));
  return (
    <Page title={showControls(name)} about={<a href={linkTo("volumes")}>All volumes</a>}>
      <Warnings texts={[...new Set(copies.map((volume) => volume.doubt).filter(Boolean))]} />
      <Card title="Files">
        <Loaded result={result}>
          {(rows) => (
            <Table rows={rows} columns={columns} keyOf={(row) => row.hostname} empty="No machine has this volume." />
          )}
        </Loaded>
      </Card>
      {schedules &&
        ordered.map((node) => (
          <Backups
            key={node}
            subject={{ volume: name, node, stack }}
            schedule={schedules.find((one) => one.node === node)}
          />
        ))}
      {copies.some((volume) => volume.standby) && <Snapshots name={name} stack={stack} />}
      {may("view") && <Trash volume={name} />}
      {may("own", stack) && copies.length > 0 && (
        <Card title="In a terminal">
          <ul>
            <RareWork title="Download" words={["volume", "snapshot", name, "-o", "FILE"]}>
              It saves the files as a tar archive.
            </RareWork>
            <RareWork title="Upload" words={["volume", "restore", name, "FILE", "--stop"]}>
              It replaces the files by those of an archive.
            </RareWork>
          </ul>
        </Card>
      )}
    </Page>
  );
}
