import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import { formatBytes, formatTime } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { linkTo } from "../ui/route";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";
import { Overwrite, transfer } from "./transfer";

type Files = Message<"ReplacedFiles">;

const columns: Column<Files>[] = [
  textColumn(
    "Volume",
    ({ volume }) => volume,
    ({ volume }) => linkTo("volumes", { volume }),
  ),
  textColumn("Machine", ({ hostname }) => hostname),
  textColumn("Reason", ({ reason }) => reason),
  timeColumn("Since", ({ replacedMs }) => replacedMs),
  textColumn("Size", ({ sizeBytes, isSnapshot }) => (isSnapshot ? "A snapshot" : formatBytes(Number(sizeBytes)))),
  actionColumn((files) => may("own") && <TrashActions files={files} />),
];

/** Lists the files that removals and restores have put aside, of one volume or of all. */
export function Trash({ volume }: { volume?: string }) {
  const all = useCall("Api/ListReplacedFiles", {}).data?.files ?? [];
  const rows = all.filter((files) => !volume || files.volume === volume).reverse();
  if (rows.length === 0) return null;
  return (
    <Card title="Trash">
      <Table rows={rows} columns={columns} keyOf={({ id }) => id} pageSize={10} empty="" />
      <p class="foot muted">The machines keep these files for a day.</p>
    </Card>
  );
}

function TrashActions({ files: { id, volume, replacedMs, mayBeLast } }: { files: Files }) {
  return (
    <>
      <Overwrite
        label="Recover"
        title={`Bring these files of ${volume} back?`}
        volume={volume}
        node=""
        from={formatTime(Number(replacedMs))}
        words={["volume", "recover", volume, id]}
        run={(target, report) =>
          transfer("Api/RecoverVolume", { name: volume, id, ...target }, target.to || volume, report)
        }
      />
      <Action
        label="Delete"
        tone="danger"
        confirmName={volume}
        title={`Delete these files of ${volume} for good?`}
        command={() => ["volume", "replaced", "--rm", id]}
        run={() => callApi("Api/RemoveReplacedFiles", { id })}
      >
        <p>Nothing brings them back.</p>
        {mayBeLast && <Notice tone="warn">The volume is out of reach, so these may be its last files.</Notice>}
      </Action>
    </>
  );
}
