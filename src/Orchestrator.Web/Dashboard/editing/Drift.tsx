import type { ComponentChildren } from "preact";
import { callApi } from "../api/client";
import type { Message } from "../api/types";
import { usePoll } from "../api/useCall";
import { PlannedActions } from "../stacks/PlanView";
import { Ago, Prose } from "../ui/marks";
import { nameUser } from "./origins";
import { startOf } from "./project";

interface Props {
  stack: string;
  present: Message<"ExportStackResponse">;
  children?: ComponentChildren;
}

/** Shows how the stack differs from the files that the cluster keeps. The plan of these files is that difference. */
export function Drift({ stack, present: { revision, textRevision, lastEdit }, children }: Props) {
  const { data: changes, error } = usePoll(`${stack} ${revision}`, 0, async (signal) => {
    // An equal revision proves nothing, because a rollback brings the files back but keeps the numbers of replicas.
    if (!Number(textRevision)) return [];
    const { text } = await callApi("Api/ExportStack", { stack, withText: true }, signal);
    const plan = text && (await callApi("Api/PlanCompose", startOf(text), signal));
    return plan?.actions.filter(({ verb }) => verb !== "UNCHANGED") ?? [];
  });
  if (!changes?.length && (!error || textRevision === revision)) return null;
  return (
    <div class="notice warn lines drift">
      <p role="status">
        <strong>The stack has changed, and differs from the file that was applied here.</strong>{" "}
        {nameUser(lastEdit?.user ?? "") || "The cluster"} {lastEdit?.action} <Ago ms={lastEdit?.atMs} />.{" "}
        {error ? (
          <Prose text={`That file cannot be applied as it is: ${error}`} />
        ) : (
          "An apply of that file would make these changes:"
        )}
      </p>
      {!!changes?.length && <PlannedActions actions={changes} />}
      {children}
    </div>
  );
}
