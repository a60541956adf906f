import { callApi } from "../api/client";
import { Form, type Values } from "../ui/Form";
import { ChoiceField } from "../ui/fields";
import { Card } from "../ui/layout";
import type { Draft } from "./drafts";
import { entriesOf, putValue, readValue, valueAt } from "./yamlEdits";

/** An export only refers to the contents of its configs. This form turns one into a further file of the draft. */
export function StoredConfigs({ draft, change }: { draft: Draft; change: (changes: Partial<Draft>) => void }) {
  const stored = entriesOf(valueAt(readValue(draft.compose), ["configs"])).filter(
    ([, keys]) => valueAt(keys, ["x-orc-keep"]) && !valueAt(keys, ["external"]),
  );
  const open = async ({ name = "" }: Values) => {
    const { secrets } = await callApi("Api/ListSecrets", { kind: "CONFIG", name: `${draft.stack}/${name}` });
    const bytes = Uint8Array.from(atob(secrets[0]?.content ?? ""), (letter) => letter.charCodeAt(0));
    const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
    if (secrets.length === 0 || text.includes("\ufffd"))
      throw new Error(`config ${name} has no text that you may read`);
    const withFile = putValue(draft.compose, ["configs", name, "file"], `configs/${name}`);
    const compose = putValue(withFile, ["configs", name, "x-orc-keep"], undefined);
    change({ compose, values: { ...draft.values, [`configs/${name}`]: text } });
  };
  if (stored.length === 0) return null;
  return (
    <Card title="Stored configs">
      <Form label="Edit its content" submit={open}>
        <div class="filters">
          <ChoiceField label="Config" name="name" options={stored.map(([name]) => [name])} />
        </div>
      </Form>
    </Card>
  );
}
