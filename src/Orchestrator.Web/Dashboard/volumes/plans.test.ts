import assert from "node:assert/strict";
import { test } from "node:test";
import { deletesBackups, describeKept, readClusterPlan, readPlan, readSchedule, showPlan, toPlanWords } from "./plans";

const kept = { keep: 3, keepWeekly: 0, keepMonthly: 12 };

test("a plan that is shown is read back unchanged", () => {
  for (const schedule of ["@every 6h", "0 3 * * *"]) {
    const ofVolume = { place: "s3://b/p", schedule, ...kept, endpoint: "https://s3", region: "eu" };
    const ofCluster = { ...ofVolume, everything: true, incremental: true };
    const stored = { ...ofCluster, rehearse: "off" };
    assert.deepEqual(readPlan(showPlan(stored)).plan, ofVolume);
    assert.deepEqual(readClusterPlan(showPlan(stored)).plan, ofCluster);
  }
});

test("fewer weeks or months delete backups", () => {
  const plan = {
    ...kept,
    place: "/b",
    schedule: "@daily",
    endpoint: "",
    region: "",
    everything: true,
    incremental: false,
    rehearse: "",
  };
  const values = showPlan(plan);
  assert.equal(describeKept(values), "3, 12 monthly");
  assert.match(toPlanWords(values).join(" "), /--keep 3 --keep-monthly 12/);
  assert.equal(deletesBackups(values, plan), false);
  assert.equal(deletesBackups({ ...values, keepMonthly: "" }, plan), true);
});

test("half a credential is refused", () => {
  assert.throws(() => readPlan({ password: "one", again: "other" }), /differ/);
  assert.throws(() => readPlan({ accessKey: "id" }), /both/);
  assert.throws(() => readPlan({ sessionToken: "t" }), /needs the key/);
});

test("the command has no credential", () => {
  const names = ["password", "again", "accessKey", "secretKey", "sessionToken", "before", "after"];
  const values = { ...Object.fromEntries(names.map((name) => [name, "SECRET"])), endpoint: "https://a:SECRET@s3" };
  assert.doesNotMatch(toPlanWords(values).join(" "), /SECRET/);
});

test("a volume's schedule has its commands as words, and a time limit", () => {
  const { schedule } = readSchedule("shop_data", "", { ...showPlan(), before: "sh -c 'dump >x'" });
  assert.deepEqual([schedule?.before, schedule?.after, schedule?.timeoutMs], [["sh", "-c", "dump >x"], [], "21600000"]);
});

test("backups are incremental only on request", () => {
  const values = { ...showPlan(), incremental: "on" };
  assert.equal(readSchedule("shop_data", "", showPlan()).schedule?.incremental, false);
  assert.equal(readSchedule("shop_data", "", values).schedule?.incremental, true);
  assert.ok(toPlanWords(values).includes("--incremental"));
});
