import { listServices, listStacks } from "../api/cluster";
import { may } from "../api/session";
import { Field, Form } from "../ui/Form";
import { QuerySelect, QueryTime, useQueryTime } from "../ui/filters";
import { Page } from "../ui/layout";
import { Command } from "../ui/marks";
import { routeStore, setQuery } from "../ui/route";
import { toLogsCommand } from "./DownloadLog";
import { LogView } from "./LogView";

export function LogsPage() {
  const { stack = "", source = "", text = "", show = "" } = routeStore.use().query;
  const [since, until] = [useQueryTime("since"), useQueryTime("until")];
  const stacks = listStacks().filter((name) => may("logs", name));
  const services = listServices().filter((service) => (stack ? [stack] : stacks).includes(service.stack));
  const search = {
    stacks: stack ? [stack] : [],
    source,
    text,
    sinceMs: `${since}`,
    untilMs: `${until}`,
    requests: show !== "",
    statuses: show === "" || show === "requests" ? [] : [show],
  };
  return (
    <Page title="Logs" about="Search the output of running and ended replicas, and the requests to their routes.">
      <div class="filters">
        <Form label="Search" submit={async (values) => setQuery({ text: values.text })}>
          <Field label="Text">
            <input key={text} type="search" name="text" defaultValue={text} />
          </Field>
        </Form>
        <QuerySelect
          label="Stack"
          name="stack"
          resets="source"
          options={[["", "All"], ...stacks.map((name): [string, string] => [name, name])]}
        />
        <QuerySelect
          label="Service"
          name="source"
          options={[["", "All"], ...services.map(({ id }): [string, string] => [id, id])]}
        />
        <QuerySelect
          label="Show"
          name="show"
          options={[
            ["", "Output"],
            ["requests", "All requests"],
            ["5xx", "Failed requests (5xx)"],
            ["4xx", "Refused requests (4xx)"],
          ]}
        />
        <QueryTime label="From" name="since" />
        <QueryTime label="Until" name="until" />
      </div>
      <div class="card tall">
        <LogView limit={500} search={search} />
      </div>
      <Command words={toLogsCommand(search)} />
    </Page>
  );
}
