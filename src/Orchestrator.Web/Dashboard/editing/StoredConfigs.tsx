import { callApi } from "../api/client";
import { usePoll } from "../api/useCall";
import { Form, type Values } from "../ui/Form";
import { ChoiceField } from "../ui/fields";
import { Card } from "../ui/layout";
import type { Draft } from "./drafts";
import type { Original } from "./edits";
import type { Files } from "./project";
import { entriesOf, putValue, readValue, valueAt } from "./yamlEdits";

const folder = "configs/";

/** An export only refers to the contents of its configs. This form turns one into a further file of the draft. */
export function StoredConfigs({ draft, change }: { draft: Draft; change: (changes: Partial<Draft>) => void }) {
  const stored = entriesOf(valueAt(readValue(draft.compose), ["configs"])).filter(
    ([, keys]) => valueAt(keys, ["x-orc-keep"]) && !valueAt(keys, ["external"]),
  );
  const open = async ({ name = "" }: Values) => {
    const file = { [folder + name]: await readConfig(draft.stack, name) };
    const withFile = putValue(draft.compose, ["configs", name, "file"], folder + name);
    const compose = putValue(withFile, ["configs", name, "x-orc-keep"], undefined);
    change({ compose, values: { ...draft.values, ...file }, baseFiles: { ...draft.baseFiles, ...file } });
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

/** Reads the present texts of the configs that a draft has opened. One that cannot be read counts as removed. */
export function useOpenedConfigs({ stack, baseFiles = {} }: Draft, { project, revision }: Original): Files | undefined {
  const names = Object.keys(baseFiles).filter((name) => name.startsWith(folder) && !(name in project.files));
  const { data } = usePoll(JSON.stringify([stack, names, revision]), 0, async () => {
    const read = (file: string) =>
      readConfig(stack, file.slice(folder.length)).then(
        (text) => [[file, text] as const],
        () => [],
      );
    return Object.fromEntries((await Promise.all(names.map(read))).flat());
  });
  return names.length > 0 ? data : {};
}

async function readConfig(stack: string, name: string): Promise<string> {
  const { secrets } = await callApi("Api/ListSecrets", { kind: "CONFIG", name: `${stack}/${name}` });
  const bytes = Uint8Array.from(atob(secrets[0]?.content ?? ""), (letter) => letter.charCodeAt(0));
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  if (secrets.length === 0 || text.includes("\ufffd")) throw new Error(`config ${name} has no text that you may read`);
  return text;
}
