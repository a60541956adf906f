import { useEffect, useState } from "preact/hooks";
import { callApi, describeError, streamApi } from "../api/client";
import type { AnswerOf, Message, RequestOf } from "../api/types";
import { Form } from "../ui/Form";
import { formatEnum } from "../ui/format";
import { Notice, Warnings } from "../ui/Loaded";
import { Badge, Command, Diff, Prose, type Tone } from "../ui/marks";

export interface Planned {
  project: RequestOf<"Api/ApplyCompose"> & { stack: string };
  plan: AnswerOf<"Api/PlanCompose">;
}

const verbTones: Record<Message<"PlannedVerb">, Tone> = {
  UNCHANGED: "idle",
  CREATE: "good",
  UPDATE: "info",
  REPLACE: "warn",
  REMOVE: "bad",
};
const verdicts: Record<Message<"VerdictState">, [Tone, string]> = {
  VERDICT_STATE_WAITING: ["info", "Rolling out…"],
  VERDICT_STATE_UP: ["good", "The stack is up."],
  VERDICT_STATE_FAILED: ["bad", "The rollout has failed."],
  VERDICT_STATE_STILL_WORKING: ["warn", "The rollout still goes on."],
};

export function PlanView({ project, plan }: Planned) {
  const [revision, setRevision] = useState("");
  const changesOf = ({ actions }: Planned["plan"]) =>
    JSON.stringify(actions.map(({ verb, kind, name }) => [verb, kind, name]));
  const apply = async () => {
    if (changesOf(await callApi("Api/PlanCompose", project)) !== changesOf(plan))
      throw new Error("the stack has changed meanwhile; show the plan again");
    setRevision((await callApi("Api/ApplyCompose", project)).revision);
  };
  return (
    <>
      <Warnings texts={plan.warnings} />
      <PlannedActions actions={plan.actions} />
      {revision ? (
        <Progress stack={project.stack} revision={revision} />
      ) : (
        <Form label="Apply" submit={apply}>
          <Command words={["apply", "-f", "compose.yaml", "--name", project.stack]} />
        </Form>
      )}
    </>
  );
}

export function PlannedActions({ actions }: { actions: Message<"PlannedAction">[] }) {
  return (
    <ul>
      {actions.map(({ verb, kind, name, fields, placement }) => (
        <li key={kind + name}>
          <Badge tone={verbTones[verb]}>{formatEnum(verb)}</Badge> {kind} <strong>{name}</strong>
          <Diff lines={[...fields, ...placement]} />
        </li>
      ))}
    </ul>
  );
}

function Progress({ stack, revision }: { stack: string; revision: string }) {
  const [verdict, setVerdict] = useState<Message<"StackVerdict">>();
  const [error, setError] = useState("");
  useEffect(() => {
    const stop = new AbortController();
    streamApi("Api/AwaitStack", { stack, revision }, stop.signal, setVerdict).catch((failure) =>
      setError(describeError(failure)),
    );
    return () => stop.abort();
  }, [stack, revision]);
  const [tone, summary] = verdicts[verdict?.state ?? "VERDICT_STATE_WAITING"];
  const details = [tone === "good" ? "" : (verdict?.message ?? ""), ...(verdict?.services ?? [])];
  return (
    <Notice tone={error ? "warn" : tone}>
      <strong>{error ? `The file was applied, but its progress is unknown. ${error}` : summary}</strong>
      {details.map((text) => (
        <p key={text}>
          <Prose text={text} />
        </p>
      ))}
    </Notice>
  );
}
