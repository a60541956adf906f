import assert from "node:assert/strict";
import { test } from "node:test";
import { readChannel, toChannelCommand } from "./settings";

test("the command has no credential", () => {
  const hook = {
    name: "ops",
    url: "https://x/SECRET",
    header: "X-Key: SECRET",
    headerValue: "SECRET",
    routingKey: "SECRET",
  };
  assert.equal(toChannelCommand(hook).join(" "), "alert channel webhook ops --header X-Key");
  assert.doesNotMatch(toChannelCommand({ kind: "email", user: "u", password: "SECRET" }).join(" "), /SECRET/);
});

test("mail has the defaults of the command line", () => {
  const mailOf = (port: string) => readChannel({ kind: "email", port, to: "a@x, b@x" }).channel?.mail;
  assert.deepEqual([mailOf("")?.port, mailOf("")?.tls, mailOf("465")?.tls], [587, "starttls", "tls"]);
  assert.deepEqual(mailOf("")?.to, ["a@x", "b@x"]);
});

test("PagerDuty needs only its key", () => {
  assert.match(readChannel({ format: "pagerduty", routingKey: "k" }).secret ?? "", /events.pagerduty.com/);
});
