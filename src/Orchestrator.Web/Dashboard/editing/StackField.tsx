import { listStacks } from "../api/cluster";
import { may } from "../api/session";
import { useCall } from "../api/useCall";
import { Field } from "../ui/Form";
import { Notice } from "../ui/Loaded";
import { linkTo } from "../ui/route";
import { describeOrigin } from "./origins";

export function StackField({ stack, onChange }: { stack: string; onChange: (stack: string) => void }) {
  return (
    <>
      <Field label="Stack">
        <input
          list="stacks"
          value={stack}
          autocapitalize="off"
          required
          onInput={(event) => onChange(event.currentTarget.value.trim())}
        />
      </Field>
      <datalist id="stacks">
        {listStacks()
          .filter((name) => may("deploy", name))
          .map((name) => (
            <option key={name} value={name} />
          ))}
      </datalist>
    </>
  );
}

/** Warns that a new file takes the place of a stack that exists. */
export function ExistingStack({ stack }: { stack: string }) {
  return listStacks().includes(stack) ? <Replaced stack={stack} /> : null;
}

function Replaced({ stack }: { stack: string }) {
  const present = useCall("Api/ExportStack", { stack, hidesValues: true }, 0).data;
  return (
    <Notice tone="warn">
      <p>
        {stack} exists, and this file replaces it as a whole. {present?.source && describeOrigin(present)}{" "}
        <a href={linkTo(`edit/${stack}`)}>Edit its present file</a>
      </p>
    </Notice>
  );
}
