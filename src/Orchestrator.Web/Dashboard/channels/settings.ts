import type { RequestOf } from "../api/types";
import type { Values } from "../ui/Form";
import { splitList, toFlags } from "../ui/words";

export const formats = ["json", "slack", "discord", "teams", "google-chat", "telegram", "ntfy", "pagerduty"];
const pagerDutyUrl = "https://events.pagerduty.com/v2/enqueue";

export function readChannel(values: Values): RequestOf<"Alerting/SetChannel"> {
  const common = { name: values.name?.trim(), stack: values.stack, rootPem: values.ca };
  if (values.kind === "email") {
    const port = Number(values.port) || 587;
    const tls = values.tls || (port === 465 ? "tls" : "starttls");
    const mail = { port, tls, user: values.user, from: values.from?.trim(), to: splitList(values.to) };
    return {
      channel: { ...common, kind: "CHANNEL_KIND_EMAIL", host: values.host?.trim(), mail },
      secret: values.password,
    };
  }
  return {
    channel: {
      ...common,
      kind: values.kind === "ping" ? "CHANNEL_KIND_PING" : "CHANNEL_KIND_WEBHOOK",
      format: values.format,
    },
    secret: values.url?.trim() || (values.format === "pagerduty" ? pagerDutyUrl : ""),
    routingKey: values.routingKey?.trim(),
    headers: values.header ? [`${values.header.trim()}: ${values.headerValue ?? ""}`] : [],
  };
}

/** The command reads URLs, passwords and the values of headers from its standard input. */
export function toChannelCommand(values: Values): string[] {
  const { kind = "webhook", name, stack, format, host, port, to, from, user, tls } = values;
  const server = host && (port ? `${host}:${port}` : host);
  // People paste a whole header into the field for its name.
  const header = values.header?.trim().split(/[:= ]/)[0];
  const options = { server, to: splitList(to), from, user, tls, format, header, stack, ca: values.ca && "FILE" };
  return ["alert", "channel", kind, name || "NAME", ...toFlags(options)];
}
