import { streamApi } from "../api/client";
import { clusterStore } from "../api/cluster";
import { withConsent } from "../api/risks";
import type { Message, RequestOf } from "../api/types";
import { Action, Outcome } from "../ui/Action";
import type { Values } from "../ui/Form";
import { CheckField, ChoiceField, MoreFields, TextField } from "../ui/fields";
import { formatBytes, formatCount, showControls } from "../ui/format";
import { Warnings } from "../ui/Loaded";
import { toFlags } from "../ui/words";

type Transfer = `Api/${"RestoreVolumeBackup" | "VerifyVolumeBackup" | "RewindVolume" | "MoveVolume"}`;
type Report = (progress: string) => void;
type Target = { to: string; node: string; stop: boolean; together?: boolean };

/** Runs a long call to its end. The server gives it up when the connection ends, so the tab must stay open. */
export async function transfer<M extends Transfer>(
  method: M,
  request: RequestOf<M>,
  volume: string,
  report: Report,
): Promise<Outcome> {
  const stay = (event: Event) => event.preventDefault();
  const seen: { last?: Message<"VolumeProgress"> } = {};
  addEventListener("beforeunload", stay);
  const take = (answer: unknown) => {
    seen.last = answer as Message<"VolumeProgress">;
    const { step, bytes } = seen.last;
    report(
      `${volume} ${showControls(step)}${Number(bytes) ? `: ${formatBytes(Number(bytes))}` : ""}. Keep this tab open.`,
    );
  };
  const send = (sent: RequestOf<M>) => streamApi(method, sent, new AbortController().signal, take);
  await withConsent(request, send).finally(() => removeEventListener("beforeunload", stay));
  if (!seen.last?.sum) throw new Error("the connection ended before the result; this page shows where the volume is");
  const { step, sum, left } = seen.last;
  return new Outcome(
    `${volume} ${showControls(step)}`,
    <>
      {Number(sum.files) > 0 && (
        <p>
          {formatCount(Number(sum.files), "file")}, {formatBytes(Number(sum.bytes))}
        </p>
      )}
      <Warnings texts={left ? [left] : []} />
    </>,
  );
}

export function listMachines(): string[][] {
  const ready = [...clusterStore.value.nodes.values()].filter((node) => node.status === "NODE_READY");
  return ready.map((node) => [node.hostname]).sort();
}

interface Props {
  label: string;
  title: string;
  volume: string;
  /** The machine, if the volume has other files on other machines. */
  node: string;
  /** The time of the files that come back. */
  from: string;
  words: string[];
  /** True if other volumes may have been saved together with this one. */
  hasCompanions?: boolean;
  run: (target: Target, report: Report) => Promise<unknown>;
}

/** Asks before the files of a volume are replaced. The name to type is that of the volume which loses its files. */
export function Overwrite({ label, title, volume, node, from, words, hasCompanions, run }: Props) {
  const read = (values: Values) => ({
    to: values.to?.trim() ?? "",
    node: values.node ?? node,
    stop: !!values.stop,
    ...(values.together ? { together: true } : {}),
  });
  const nameOf = (values: Values) => read(values).to || volume;
  const ready = listMachines();
  const isOneLost = ready.length < clusterStore.value.nodes.size;
  const machine = (
    <ChoiceField
      label="Machine, if the volume is new or its machine is lost"
      name="node"
      value={node}
      options={[["", "That of the volume"], ...ready]}
    />
  );
  return (
    <Action
      label={label}
      tone="danger"
      confirmName={nameOf}
      title={title}
      command={(values) => [...words, ...toFlags(read(values))]}
      run={(values, report) => run(read(values), report)}
    >
      {(values) => (
        <>
          <p>
            The files of <strong>{nameOf(values)}</strong> are replaced by those from {from}. Its services lose all that
            was written since then.
          </p>
          <CheckField label="Stop the replicas that use the volume meanwhile" name="stop" isSet />
          {hasCompanions && <CheckField label="Also restore the volumes that were saved with it" name="together" />}
          {isOneLost && machine}
          <MoreFields>
            <TextField label="Write into another volume" name="to" />
            {!isOneLost && machine}
          </MoreFields>
        </>
      )}
    </Action>
  );
}
