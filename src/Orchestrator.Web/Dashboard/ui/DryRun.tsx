import type { Message, Method, RequestOf } from "../api/types";
import { useCall } from "../api/useCall";
import { showControls } from "./format";
import { Warnings } from "./Loaded";

type Step = Message<"DryRunStep">;

const stepsShown = 12;

/** Lists what goes and what stays, as the servers have tried it. It also shows the refusal that would come. */
export function DryRun<M extends Method & `DryRuns/${string}`>(props: { method: M; request: RequestOf<M> }) {
  const { data, error } = useCall(props.method, props.request, 0);
  const { steps = [], problems = [], warnings = [] } = (data ?? {}) as Partial<Message<"DryRunResult">>;
  return (
    <>
      <Steps title="This goes" steps={steps.filter(({ action }) => action !== "keep")} />
      <Steps title="This stays" steps={steps.filter(({ action }) => action === "keep")} />
      <Warnings texts={[...(error ? [error] : []), ...problems, ...warnings]} />
    </>
  );
}

function Steps({ title, steps }: { title: string; steps: Step[] }) {
  if (steps.length === 0) return null;
  return (
    <div>
      <strong>{title}:</strong>
      {steps.slice(0, stepsShown).map(({ kind, name, detail }) => (
        <p key={kind + name + detail}>
          {kind} <code>{showControls(name)}</code> {showControls(detail)}
        </p>
      ))}
      {steps.length > stepsShown && <p>and {steps.length - stepsShown} more</p>}
    </div>
  );
}
