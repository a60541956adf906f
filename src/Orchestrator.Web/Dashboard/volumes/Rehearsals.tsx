import type { Message } from "../api/types";
import { Ago, Badge, Prose } from "../ui/marks";
import { type Column, Table, textColumn } from "../ui/Table";

type Proof = Message<"BackupProof">;

const hasVerdict = ({ atMs }: Proof) => Number(atMs) > 0;

function Result({ proof }: { proof: Proof }) {
  if (!hasVerdict(proof)) return <Badge tone="warn">Not rehearsed</Badge>;
  return proof.error ? <Badge tone="bad">Failed</Badge> : <Badge tone="good">Passed</Badge>;
}

const columns: Column<Proof>[] = [
  textColumn("Stack", ({ stack }) => stack),
  { title: "Result", cell: (proof) => <Result proof={proof} /> },
  { title: "Last rehearsal", cell: (proof) => hasVerdict(proof) && <Ago ms={proof.atMs} /> },
  textColumn("Duration", (proof) => (hasVerdict(proof) ? `${Math.round(Number(proof.durationMs) / 1000)} s` : "")),
  {
    title: "Note",
    cell: ({ error, skipped }) => <Prose text={error || (skipped && `The last attempt was skipped: ${skipped}`)} />,
  },
];

export function Rehearsals({ stacks }: { stacks: Message<"Stack">[] }) {
  const proofs = stacks.flatMap(({ proof }) => (proof ? [proof] : []));
  const empty = "No stack has been started from its backups yet. A schedule does that weekly.";
  return <Table rows={proofs} columns={columns} keyOf={({ stack }) => stack} empty={empty} />;
}
