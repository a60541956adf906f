import { listStacks } from "../api/cluster";
import { loginStore, may } from "../api/session";
import type { Message } from "../api/types";
import { Field, type Values } from "../ui/Form";
import { formatEnum } from "../ui/format";

const roles = ["USER_ROLE_VIEWER", "USER_ROLE_OPERATOR", "USER_ROLE_DEPLOYER", "USER_ROLE_OWNER"] as const;

export function GrantFields() {
  const known = new Set([...listStacks(), ...(loginStore.value?.grants.map((grant) => grant.stack) ?? [])]);
  return (
    <>
      <Field label="Name">
        <input name="name" autocapitalize="off" autocomplete="off" required />
      </Field>
      <Field label="Stack">
        <select name="stack">
          {[...known]
            .filter((stack) => may("own", stack))
            .map((stack) => (
              <option key={stack} value={stack}>
                {stack || "The whole cluster"}
              </option>
            ))}
        </select>
      </Field>
      <Field label="Role">
        <select name="role">
          {roles.map((role) => (
            <option key={role} value={role}>
              {formatEnum(role)}
            </option>
          ))}
        </select>
      </Field>
      <div class="row">
        {["logs", "shell", "secrets"].map((right) => (
          <label key={right} class="row">
            <input type="checkbox" name={right} />
            {right}
          </label>
        ))}
      </div>
    </>
  );
}

export function readGrants({ stack = "", role, logs, shell, secrets }: Values): Message<"Grant">[] {
  return [
    {
      stack,
      role: roles.find((known) => known === role) ?? roles[0],
      logs: !!logs,
      shell: !!shell,
      secrets: !!secrets,
    },
  ];
}
