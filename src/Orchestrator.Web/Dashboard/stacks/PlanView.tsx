import { useEffect, useRef } from "preact/hooks";
import type { AnswerOf, Message, RequestOf } from "../api/types";
import { Action } from "../ui/Action";
import { Form, type Values } from "../ui/Form";
import { CheckField } from "../ui/fields";
import { formatCount, formatEnum } from "../ui/format";
import { Warnings } from "../ui/Loaded";
import { Badge, Command, Diff, type Tone } from "../ui/marks";
import { Progress } from "./Progress";
import { describeRemovals } from "./removals";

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

interface Props extends Planned {
  /** The revision of the apply, once it is made. */
  applied?: string;
  /** The warnings of the apply that its plan has not had. */
  told?: string[];
  apply: (values: Values) => Promise<unknown>;
}

export function PlanView({ project: { stack }, plan, applied, told = [], apply }: Props) {
  const top = useRef<HTMLParagraphElement>(null);
  const changes = plan.actions.filter(({ verb }) => verb !== "UNCHANGED");
  const same = plan.actions.length - changes.length;
  useEffect(() => top.current?.focus(), [plan]);
  return (
    <>
      <p ref={top} class="summary" tabIndex={-1}>
        {changes.length ? `The file makes ${formatCount(changes.length, "change")}.` : "The file changes nothing."}{" "}
        {changes.length > 0 && same > 0 && <span class="muted">It leaves {formatCount(same, "object")} alone.</span>}
      </p>
      <Warnings texts={[...new Set([...plan.warnings, ...told])]} />
      <PlannedActions actions={changes} />
      {applied ? <Progress stack={stack} revision={applied} /> : <Confirm stack={stack} plan={plan} apply={apply} />}
    </>
  );
}

function Confirm({ stack, plan, apply }: { stack: string } & Pick<Props, "plan" | "apply">) {
  const removals = describeRemovals(plan.actions);
  const words = ["apply", "-f", "compose.yaml", "--name", stack];
  const rehearsal = plan.revision !== "0" && plan.actions.some(({ verb }) => verb !== "UNCHANGED") && (
    <CheckField label="Try it on a copy of the data first, which takes longer" name="rehearse" />
  );
  if (!removals)
    return (
      <Form label="Apply" submit={apply}>
        {rehearsal}
        <Command words={words} />
      </Form>
    );
  return (
    <div class="summary">
      <Action
        label={`Apply and remove ${removals}`}
        tone="danger"
        confirmName={stack}
        title={`Remove ${removals} from ${stack}?`}
        command={({ rehearse }) => (rehearse ? [...words, "--rehearse"] : words)}
        run={apply}
      >
        <PlannedActions actions={plan.actions.filter(({ verb }) => verb === "REMOVE")} />
        <p>Named volumes keep their files on the machines.</p>
        {rehearsal}
      </Action>
    </div>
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
