import { listServices } from "../api/cluster";
import { may } from "../api/session";
import { useCall } from "../api/useCall";
import type { Values } from "../ui/Form";
import { CheckField } from "../ui/fields";
import { formatTime } from "../ui/format";
import { Notice, Warnings } from "../ui/Loaded";

/** Tells what the return of a stack to an earlier apply does. */
export function RevertEffects({ stack, number, values }: { stack: string; number: number; values: Values }) {
  const applies = useCall("Api/ListApplies", { stack }).data?.applies ?? [];
  const apply = applies.find((kept) => kept.number === number);
  const saved = applies.find((kept) => kept.number === number + 1)?.saved;
  const volumes = [...new Set(saved?.volumes.map(({ name }) => name))].join(", ");
  const isStopped = listServices().some((service) => service.stack === stack && service.stopped);
  return (
    <>
      <p>
        All services get the images, settings and secrets of apply {number}.{" "}
        {!values.withData && "Volumes keep their present data."}
      </p>
      {saved && may("own", stack) && (
        <CheckField label={`Also return ${volumes} to ${formatTime(Number(saved.atMs))}`} name="withData" />
      )}
      {values.withData && <Notice tone="warn">All later writes are lost. The trash keeps them for a day.</Notice>}
      <Warnings texts={apply?.warnings ?? []} />
      {isStopped && <Notice tone="warn">This also starts the stopped services.</Notice>}
    </>
  );
}

export function toRevertCommand(stack: string, number: number, { withData }: Values): string[] {
  return ["stack", "rollback", stack, "--to", `${number}`, ...(withData ? ["--with-data"] : [])];
}
