import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import { formatTime } from "../ui/format";
import { Loaded } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { Prose } from "../ui/marks";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";
import { Overwrite, transfer } from "./transfer";

type Snapshot = Message<"KeptSnapshot">;

const kinds: Record<string, string> = { unsent: "Writes that a failover left behind", replaced: "Before a restore" };

export function Snapshots({ name, stack }: { name: string; stack: string }) {
  const columns: Column<Snapshot>[] = [
    textColumn("Snapshot from", describeTime),
    timeColumn("Made", (snapshot) => snapshot.atMs),
    textColumn("Kind", (snapshot) => kinds[snapshot.kind] ?? (snapshot.kind || "Regular")),
    textColumn("On", (snapshot) => snapshot.hostnames.join(", ")),
    actionColumn((snapshot) => may("own", stack) && <SnapshotActions name={name} snapshot={snapshot} />),
  ];
  return (
    <Card title="Snapshots">
      <Loaded result={useCall("Api/ListVolumeSnapshots", { name }, 30_000)}>
        {({ snapshots }) => (
          <Table
            rows={snapshots.toSorted((a, b) => Number(b.atMs) - Number(a.atMs))}
            columns={columns}
            keyOf={(snapshot) => snapshot.name}
            pageSize={7}
            empty={<Prose text="There is no snapshot yet." />}
          />
        )}
      </Loaded>
    </Card>
  );
}

// Such a snapshot is made when its machine returns, which can be days after its last write.
const describeTime = ({ kind, atMs }: Snapshot) =>
  kind === "unsent" ? "before the failover" : formatTime(Number(atMs));

function SnapshotActions({ name, snapshot: row }: { name: string; snapshot: Snapshot }) {
  const [snapshot, time] = [row.name, describeTime(row)];
  return (
    <>
      <Overwrite
        label="Go back"
        title={`Take ${name} back in time?`}
        volume={name}
        node=""
        from={time}
        words={["volume", "restore", name, "--at", snapshot]}
        run={(target, report) => transfer("Api/RewindVolume", { name, snapshot, ...target }, target.to || name, report)}
      />
      <Action
        label="Delete"
        tone="danger"
        confirmName={name}
        title={`Delete the snapshot from ${time}?`}
        command={() => ["volume", "history", name, "--rm", snapshot]}
        run={() => callApi("Api/RemoveVolumeSnapshot", { name, snapshot })}
      >
        <p>The volume can no longer go back to this time. Files that only this snapshot has are lost.</p>
      </Action>
    </>
  );
}
