import { callApi } from "../api/client";
import type { Message } from "../api/types";
import { Action, Outcome } from "../ui/Action";
import type { Values } from "../ui/Form";
import { ChoiceField } from "../ui/fields";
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

export function RehearseNow({ stacks }: { stacks: Message<"Stack">[] }) {
  const rehearse = async ({ stack }: Values) => {
    const { proof, log } = await callApi("Api/RehearseBackups", { stack });
    const problem = proof?.error || proof?.skipped;
    if (problem) throw new Error([problem, ...log].join("\n"));
    return new Outcome(`${stack} has started from its backups`, <p>The copy is removed again.</p>);
  };
  const names = stacks.filter(({ preview }) => !preview).map(({ name }) => [name]);
  return (
    <Action
      label="Rehearse now"
      title="Start a stack from its backups, in a closed copy?"
      command={({ stack = "STACK" }) => ["cluster", "backup", "rehearse", stack]}
      run={rehearse}
    >
      <ChoiceField label="Stack" name="stack" options={names} required />
      <p>The stack itself is not touched. Keep this tab open.</p>
    </Action>
  );
}

export function Rehearsals({ stacks }: { stacks: Message<"Stack">[] }) {
  const proofs = stacks.flatMap(({ proof }) => (proof ? [proof] : []));
  const empty = "No stack has been started from its backups yet. A schedule does that weekly.";
  return <Table rows={proofs} columns={columns} keyOf={({ stack }) => stack} empty={empty} />;
}
