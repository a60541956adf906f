// Backs up a volume and the cluster, and restores, moves and removes the volume.
import type { Page, Route } from "playwright-core";
import { act, asOwner, awaitRefusal, cardOf, checkAbsent, fill, finish, rowOf, send } from "./dialogs";
import { applyNotes, awaitFound, openVolume, stack, url, volume, write } from "./notes";
import { awaitText, follow, inspect, press } from "./pages";

const password = "correct horse battery";
const plan = { place: "/mnt/backups", password, again: password };
const confirmName = volume;

async function backUp(page: Page): Promise<void> {
  await page.goto(`${url}#/volumes`);
  await awaitText(page, "no regular backup");
  await follow(page, volume);
  await press(page, "Schedule");
  await fill(page, { place: "s3://bucket/notes" });
  await inspect(page, "schedule", "No regular backup");
  await send(page, { ...plan, again: "another password" }, `orc volume backup schedule ${volume} /mnt/backups`);
  await awaitRefusal(page, "differ");
  await press(page, "Cancel");
  await act(page, "Schedule", plan, "--at daily --keep 14");
  await checkAbsent(page, password);
  await write("precious");
  await act(page, "Back up now", {}, `orc volume backup now ${volume}`);
  await cardOf(page, "Backups").getByRole("row").nth(2).waitFor();
  await write("ruined");
  await act(page, "Verify", {}, `orc volume backup verify ${volume}`);
  await finish(page, "Its files have");
  await inspect(page, "volume", "Scheduled");
}

async function restore(page: Page): Promise<void> {
  await press(page, "Restore");
  await inspect(page, "restore", "Scheduled");
  await page.getByText("More settings").click();
  await send(page, { to: `${stack}_copy`, node: "agent1", confirmName }, `--to ${stack}_copy --node agent1`);
  await awaitRefusal(page, `"${stack}_copy" to confirm`);
  await press(page, "Cancel");
  await act(page, "Restore", { confirmName }, `orc volume backup restore ${volume}`);
  await finish(page, "Its files have");
  await awaitFound(page, "precious");
}

async function move(page: Page): Promise<void> {
  const home = await cardOf(page, "Files").getByRole("link").first().innerText();
  const to = home === "agent1" ? "agent2" : "agent1";
  await awaitText(cardOf(page, "Files"), `${stack}/notes.1`);
  const held = new Promise<Route>((resolve) => page.route("**/MoveVolume", resolve));
  await press(page, "Move");
  await send(page, { to }, `orc volume move ${volume} ${to} --from ${home} --stop`);
  // The move goes on without its dialog.
  await press(page, "Close");
  await (await held).continue();
  await finish(page, `is on ${to}`);
  await page.goto(`${url}#/volumes`);
  await inspect(page, "volumes", "Scheduled");
}

async function backUpCluster(page: Page): Promise<void> {
  await page.goto(`${url}#/cluster`);
  await act(page, "Schedule", plan, "orc cluster backup schedule /mnt/backups");
  await finish(page, "on the same disk");
  await act(page, "Back up now", {}, "orc cluster backup now");
  await act(page, "Schedule", { keep: "1", confirmName: "cluster" }, "--keep 1");
  await finish(page, "on the same disk");
  await inspect(page, "cluster", "The last one was made");
  await act(page, "End schedule", { confirmName: "cluster" }, "orc cluster backup schedule --off");
  await awaitText(page, "No regular backup");
  await page.goto(`${url}#/secrets`);
  await awaitText(rowOf(page, "cluster-backup-password"), "The cluster's backups");
}

async function remove(page: Page): Promise<void> {
  await openVolume(page);
  await act(page, "End schedule", { confirmName }, `orc volume backup schedule ${volume} --off`);
  await press(page, "Remove");
  await send(page, { confirmName }, `orc volume rm ${volume}`);
  await awaitRefusal(page, `${stack}/notes`);
  await page.goto(`${url}#/stacks/${stack}`);
  await act(page, "Remove", { confirmName: stack }, `orc stack rm ${stack}`);
  await openVolume(page);
  await act(rowOf(page, "No service"), "Remove", { confirmName }, `orc volume rm ${volume}`);
  await awaitText(page, "No machine has this volume");
}

await applyNotes({});
await asOwner(url, backUp, restore, move, backUpCluster, remove);
