import { may } from "../api/session";
import { Page } from "../ui/layout";
import { Logins } from "./Logins";
import { Users } from "./Users";

export function AccessPage() {
  return (
    <Page title="Access" about="People and programs, with their roles.">
      {may("own") && <Users />}
      <Logins />
    </Page>
  );
}
