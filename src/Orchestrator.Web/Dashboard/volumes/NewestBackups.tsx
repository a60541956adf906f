import type { Message } from "../api/types";
import { Ago, Badge, Prose } from "../ui/marks";
import { type Column, Table, textColumn } from "../ui/Table";

type Data = Message<"DataBackup">;

const kinds: Record<Data["kind"], string> = {
  SAVED_KIND_CLUSTER: "The cluster",
  SAVED_KIND_VOLUME: "Volume",
  SAVED_KIND_IMAGES: "Built and pushed images",
  SAVED_KIND_PROJECT_FILES: "Large files of projects",
};

const gaps: Record<Data["gap"], string> = {
  BACKUP_GAP_NONE: "",
  BACKUP_GAP_UNSCHEDULED: "It has no schedule.",
  BACKUP_GAP_LEFT_OUT: "x-orc-backup leaves it out.",
  BACKUP_GAP_PREVIEW: "It belongs to a preview.",
  BACKUP_GAP_EPHEMERAL: "x-orc-ephemeral calls it dispensable.",
  BACKUP_GAP_PLACEHOLDER: "Each node or replica has its own. Give it one name for all.",
};

const unused = "No service uses it, so it needs only one backup.";

const nameOf = ({ kind, name }: Data) => `${kinds[kind]} ${name}`.trim();

const columns: Column<Data>[] = [
  textColumn("Data", nameOf),
  {
    title: "Newest backup",
    cell: ({ newestMs }) => (Number(newestMs) > 0 ? <Ago ms={newestMs} /> : <Badge tone="warn">None</Badge>),
  },
  {
    title: "Note",
    cell: ({ error, gap, isUnused }) => <Prose text={error || gaps[gap] || (isUnused ? unused : "")} />,
  },
];

export function NewestBackups({ data }: { data: Data[] }) {
  return <Table rows={data} columns={columns} keyOf={nameOf} empty="The cluster has no data." />;
}
