import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { listStacks } from "../api/cluster";
import { loginStore, may } from "../api/session";
import type { Message } from "../api/types";
import type { Values } from "../ui/Form";
import { CheckField, ChoiceField, TextField } from "../ui/fields";
import { formatEnum } from "../ui/format";
import { otherStack, roles, wholeCluster } from "./grants";

type Grant = Message<"Grant">;

export function GrantFields({ values, grants = [] }: { values: Values; grants?: Grant[] }) {
  const [rows, setRows] = useState(grants.length ? [...grants.keys()] : [0]);
  const next = useRef(rows.length);
  const box = useRef<HTMLDivElement>(null);
  // The form shows its command anew after an input.
  useLayoutEffect(() => void box.current?.dispatchEvent(new Event("input", { bubbles: true })), [rows]);
  return (
    <div ref={box} class="lines">
      {rows.map((row) => (
        <fieldset key={row} class="grant" aria-label="Role">
          <Row row={row} grant={grants[row]} isOther={values[`stack${row}`] === otherStack} />
          {rows.length > 1 && (
            <button type="button" class="quiet" onClick={() => setRows(rows.filter((other) => other !== row))}>
              Drop this role
            </button>
          )}
        </fieldset>
      ))}
      <div>
        <button type="button" onClick={() => setRows([...rows, next.current++])}>
          Add a role
        </button>
      </div>
    </div>
  );
}

function Row({ row, grant, isOther }: { row: number; grant?: Grant; isOther: boolean }) {
  const granted = [...(loginStore.value?.grants ?? []), ...(grant ? [grant] : [])].map(({ stack }) => stack);
  const stacks = [...new Set([...listStacks(), ...granted])].filter((stack) => stack && may("own", stack));
  const wider = [
    [wholeCluster, "The whole cluster"],
    [otherStack, "Another name…"],
  ];
  return (
    <>
      <ChoiceField
        label="Stack"
        name={`stack${row}`}
        value={grant && (grant.stack || wholeCluster)}
        options={[["", "Choose…"], ...stacks.map((stack) => [stack]), ...(may("own") ? wider : [])]}
        required
      />
      <ChoiceField
        label="Role"
        name={`role${row}`}
        value={grant?.role}
        options={roles.map((role) => [role, formatEnum(role)])}
      />
      {isOther && <TextField label="Future stack" name={`other${row}`} required />}
      <div class="row">
        {(["logs", "shell", "secrets"] as const).map((right) => (
          <CheckField key={right} label={right} name={`${right}${row}`} isSet={grant?.[right]} />
        ))}
      </div>
    </>
  );
}
