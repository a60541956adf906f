import { streamApi } from "../api/client";
import { clusterStore } from "../api/cluster";
import { withConsent } from "../api/risks";
import type { Message, RequestOf } from "../api/types";
import { useCall } from "../api/useCall";
import { noteWarnings } from "../api/warnings";
import { Action, Outcome } from "../ui/Action";
import type { Values } from "../ui/Form";
import { CheckField, ChoiceField, MoreFields, TextField } from "../ui/fields";
import { formatBytes, showControls } from "../ui/format";
import { Warnings } from "../ui/Loaded";
import { toFlags } from "../ui/words";

type Transfer = `Api/${"RestoreVolumeBackup" | "VerifyVolumeBackup" | "RewindVolume" | "MoveVolume" | "RecoverVolume"}`;
type Report = (progress: string) => void;
type Target = { to: string; node: string; stop: boolean; together?: boolean; alone?: boolean };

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
    noteWarnings(answer);
    if ((answer as Message<"VolumeProgress">).warning) return;
    seen.last = answer as Message<"VolumeProgress">;
    const { step, bytes } = seen.last;
    report(
      `${volume} ${showControls(step)}${Number(bytes) ? `: ${formatBytes(Number(bytes))}` : ""}. Keep this tab open.`,
    );
  };
  const send = (sent: RequestOf<M>) => streamApi(method, sent, new AbortController().signal, take);
  await withConsent(request, send).finally(() => removeEventListener("beforeunload", stay));
  if (!seen.last?.sum) throw new Error("the connection ended before the result; this page shows where the volume is");
  const { step, sum } = seen.last;
  return new Outcome(
    `${volume} ${showControls(step)}`,
    Number(sum.files) > 0 && <p>Its files have {formatBytes(Number(sum.bytes))}.</p>,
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
  /** The restore of a backup, to which other volumes may belong. */
  backup?: RequestOf<"Api/RestoreVolumeBackup">;
  run: (target: Target, report: Report) => Promise<unknown>;
}

/** Names the other volumes that the servers would replace. */
function Companions({ request, isAlone }: { request: RequestOf<"Api/RestoreVolumeBackup">; isAlone: boolean }) {
  const { data, error } = useCall("DryRuns/RestoreVolumeBackup", { ...request, stop: true, together: true }, 0);
  const volumes = data?.steps.filter((step) => step.kind === "volume").map((step) => step.name);
  if (volumes?.length === 1) return null;
  if (!volumes && !error) return <p>Looking for the volumes that were saved with it…</p>;
  return (
    <>
      {volumes ? (
        <p>
          These volumes were saved at the same moment, and {isAlone ? "stay as they are" : "are replaced too"}:{" "}
          <strong>{volumes.slice(1).join(", ")}</strong>
        </p>
      ) : (
        <Warnings texts={[error ?? ""]} />
      )}
      <CheckField label="Restore only this volume" name="alone" />
    </>
  );
}

/** Asks before the files of a volume are replaced. The name to type is that of the volume which loses its files. */
export function Overwrite({ label, title, volume, node, from, words, backup, run }: Props) {
  const read = (values: Values) => ({
    to: values.to?.trim() ?? "",
    node: values.node ?? node,
    stop: !!values.stop,
    ...(!backup || values.to?.trim() ? {} : values.alone ? { alone: true } : { together: true }),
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
          {backup && !read(values).to && (
            <Companions request={{ ...backup, node: read(values).node }} isAlone={!!values.alone} />
          )}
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
