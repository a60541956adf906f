// Takes a volume back in time, loses its machine, fails over, and removes the machine.
import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "playwright-core";
import { act, asOwner, cardOf, finish, rowOf, send } from "./dialogs";
import { lab, orc } from "./lab";
import { applyNotes, awaitFound, openVolume, stack, url, volume, write } from "./notes";
import { awaitText, inspect, press } from "./pages";

const confirmName = volume;

/** Writes a note, and waits until the standby has it. */
async function writeSafely(note: string): Promise<void> {
  await write(note);
  const writtenMs = Date.now();
  for (; ; await pause(500)) {
    const askedMs = Date.now();
    const all: { name: string; standby?: { lagMs?: string } }[] = JSON.parse(await orc("volume", "ls", "-o", "json"));
    if (askedMs - Number(all.find(({ name }) => name === volume)?.standby?.lagMs) > writtenMs) return;
  }
}

async function goBack(page: Page): Promise<void> {
  await writeSafely("early");
  await openVolume(page);
  await inspect(page, "snapshots", "Regular");
  await press(page, "Go back");
  await write("late");
  await send(page, { confirmName }, `orc volume restore ${volume} --at`);
  await finish(page, "Done");
  await awaitFound(page, "early");
  await act(rowOf(page, "Before a restore"), "Delete", { confirmName }, `orc volume history ${volume} --rm`);
  await rowOf(page, "Before a restore").waitFor({ state: "detached" });
}

async function failOver(page: Page): Promise<void> {
  await writeSafely("newest");
  const home = await cardOf(page, "Files").getByRole("link").first().innerText();
  await lab("power-off", home);
  await press(page, "Fail over");
  await awaitText(page, `of the writes on ${home}`);
  await inspect(page, "failover", "Files");
  await send(page, { confirmName }, `orc volume failover ${volume}`);
  await finish(page, "continues on");
  await awaitFound(page, "newest");
  await inspect(page, "failed-over", "Old files");
  await page.goto(`${url}#/machine/${home}`);
  await act(page, "Remove", { confirmName: home, force: true }, `orc node rm ${home} --force`);
  await cardOf(page, "Workers").waitFor();
  await cardOf(page, "Workers").getByRole("link", { name: home }).waitFor({ state: "detached" });
  console.log(home);
  await orc("stack", "rm", stack, "--wait");
}

await applyNotes({ "x-orc-standby": true });
await asOwner(url, goBack, failOver);
