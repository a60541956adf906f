// Times the overview for `make bench-history`, from the request with an empty cache to the painted page.
import { withBrowser } from "./lab";

await withBrowser(async (page) => {
  const tools = await page.context().newCDPSession(page);
  const awaitPaint = async () => {
    await page.waitForFunction(() => document.querySelectorAll(".service").length === 200);
    return page.evaluate(() => new Promise<number>((done) => requestAnimationFrame(() => done(performance.now()))));
  };
  await page.goto(process.env.LINK ?? "");
  await awaitPaint();
  const times: number[] = [];
  while (times.length < 5) {
    await tools.send("Network.clearBrowserCache");
    await page.reload();
    times.push(await awaitPaint());
  }
  const median = times.sort((a, b) => a - b)[2] ?? 0;
  console.log(`the first page with 200 services and 2,000 replicas: ${(median / 1000).toFixed(2)} s (goal 1)`);
});
