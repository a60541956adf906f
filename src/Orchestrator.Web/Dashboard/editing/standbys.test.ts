import assert from "node:assert/strict";
import { test } from "node:test";
import { addStandby } from "./standbys";
import { readValue } from "./yamlEdits";

const standby = { "x-orc-standby": { max_loss: "1m" } };

test("a standby goes to the volume with that name in the cluster", () => {
  const file = "volumes:\n  data:\n  files: { name: uploads }\n";

  assert.deepEqual(readValue(addStandby(addStandby(file, "shop", "shop_data"), "shop", "uploads")), {
    volumes: { data: standby, files: { name: "uploads", ...standby } },
  });
  assert.throws(() => addStandby(file, "shop", "shop_files"), /does not declare/);
});
