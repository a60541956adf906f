// A stack with one note in a volume. Its log shows the note that it finds at each start.
import type { Page } from "playwright-core";
import { orc } from "./lab";
import { apply, awaitText } from "./pages";

export const [url = "", stack = "", image] = process.argv.slice(2);
export const volume = `${stack}_data`;

export function applyNotes(settings: object): Promise<void> {
  const command = ["sh", "-c", 'echo "found: $$(cat /data/note)"; sleep 900'];
  const notes = { image, command, stop_signal: "SIGKILL", volumes: ["data:/data"] };
  return apply(stack, { services: { notes }, volumes: { data: settings } });
}

export async function write(note: string): Promise<void> {
  await orc("exec", `${stack}/notes`, "sh", "-c", `echo ${note} >/data/note; sync`);
}

export async function awaitFound(page: Page, note: string): Promise<void> {
  await page.goto(`${url}#/logs?stack=${stack}`);
  await awaitText(page.getByRole("log"), `found: ${note}`);
  await openVolume(page);
}

export async function openVolume(page: Page): Promise<void> {
  await page.goto(`${url}#/volumes?volume=${volume}`);
}
