import { may, mayAnywhere } from "../api/session";
import { Page } from "../ui/layout";
import { Logins } from "./Logins";
import { Resting } from "./Resting";
import { Users } from "./Users";

export function AccessPage() {
  return (
    <Page title="Access" about="People and programs, with their roles.">
      {mayAnywhere("own") && <Resting />}
      {may("own") && <Users />}
      <Logins />
    </Page>
  );
}
