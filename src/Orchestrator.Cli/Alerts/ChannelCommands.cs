using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;

namespace Orchestrator.Cli.Alerts;

/// <summary>Implements <c>orc alert channel</c>. Passwords and URLs are read from standard input, because arguments are
/// no secret.</summary>
internal static class ChannelCommands
{
    private const string PagerDutyUrl = "https://events.pagerduty.com/v2/enqueue";

    public static Command Create(Shell shell) => new("channel", "Manage the receivers of alerts")
    {
        List(shell), Email(shell), Remove(shell), Webhook(shell),
        Set(shell, new("ping", "Call a monitor each minute; its URL is read from standard input"),
            _ => new() { Kind = ChannelKind.Ping }),
    };

    public static Command Test(Shell shell)
    {
        var name = Name();
        return shell.On(new("test", "Send a test message") { name }, async (session, parse, stop) => session.Say(
            await session.Alerting.TestChannelAsync(
                new() { Name = parse.GetRequiredValue(name) }, cancellationToken: stop),
            "the test message was accepted"));
    }

    private static Command List(Shell shell) => shell.OnList(new("ls", "List the channels"), async (session, _, stop) =>
    {
        var channels = (await session.Alerting.ListAlertsAsync(new(), cancellationToken: stop)).Channels;
        if (channels.Count == 0)
            session.Error.WriteLine("note: only the cluster's owner sees channels");
        var table = new Table("NAME", "KIND", "TO", "STACK", "PROBLEM");
        foreach (var channel in channels)
            table.Add(
                channel.Name, channel.Format.Length > 0 ? channel.Format : $"{channel.Kind}".ToLowerInvariant(),
                string.Join(", ", channel.Mail?.To ?? [channel.Host]),
                channel.Stack, channel.Problem);
        return session.Show(() => JsonOutput.List(channels, JsonOutput.Of), () => table);
    });

    private static Command Remove(Shell shell)
    {
        var name = Name();
        var command = new Command("rm", "Remove a channel") { name };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => dryRun.RemoveAsync(
            "channel", parse.GetRequiredValue(name), api => api.RemoveChannelAsync,
            new ChannelName { Name = parse.GetRequiredValue(name) });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, stop) => session.Say(
            await session.Alerting.RemoveChannelAsync(
                new() { Name = parse.GetRequiredValue(name) }, cancellationToken: stop),
            "the channel is removed"));
    }

    private static Command Webhook(Shell shell)
    {
        var format = Flag.Text(
            "--format", "NAME", "json, slack, discord, teams, google-chat, telegram, ntfy or pagerduty [by the URL]");
        var command = new Command("webhook", "Post alerts to a URL, which is read from standard input") { format };
        return Set(
            shell, command,
            parse => new AlertChannel { Kind = ChannelKind.Webhook, Format = parse.GetValue(format) ?? "" });
    }

    private static Command Email(Shell shell)
    {
        var server = Flag.Parsed("--server", "HOST[:PORT]", "the mail server; the usual port is 587", ParseServer);
        var (to, from) = (Flag.Many("--to", "ADDRESS", "a receiver"), Flag.Text("--from", "ADDRESS", "the sender"));
        var user = Flag.Text("--user", "NAME", "log in; the password is read from standard input");
        var tls = Flag.Text("--tls", "starttls|tls|none", "[tls for port 465, else starttls]");
        server.Required = to.Required = from.Required = true;
        return Set(shell, new("email", "Send alerts by e-mail") { server, to, from, user, tls }, parse =>
        {
            var (host, port) = parse.GetRequiredValue(server);
            var mail = new MailSettings
            {
                Port = port, To = { parse.GetRequiredValue(to) }, From = parse.GetRequiredValue(from),
                User = parse.GetValue(user) ?? "", Tls = parse.GetValue(tls) ?? (port == 465 ? "tls" : "starttls"),
            };
            return new() { Kind = ChannelKind.Email, Host = host, Mail = mail };
        });
    }

    private static Command Set(Shell shell, Command command, Func<ParseResult, AlertChannel> read)
    {
        var (name, stack) = (Name(), Flag.Text("--stack", "STACK", "only the alerts of this stack"));
        var root = Flag.Text("--ca", "FILE", "CA of the receiver, if it is a private one");
        command.Add(name);
        command.Add(stack);
        command.Add(root);
        var headers = Flag.Many("--header", "NAME", "a secret header; its value is a further line of standard input");
        if (command.Name != "email")
            command.Add(headers);
        return shell.On(command, async (session, parse, stop) =>
        {
            var channel = new AlertChannel(read(parse))
            {
                Name = parse.GetRequiredValue(name), Stack = parse.GetValue(stack) ?? "",
                RootPem = parse.GetValue(root) is { } file ? File.ReadAllText(file) : "",
            };
            var request = await ReadSecretsAsync(session.Streams, channel, parse.GetValue(headers) ?? [], stop);
            await session.Alerting.SetChannelAsync(request, cancellationToken: stop);
            await WarnOfUnknownStackAsync(session, channel.Stack, stop);
            return session.Say(
                channel, $"channel {channel.Name} is set, and has accepted a test message; check that it has arrived");
        });
    }

    private static async Task<SetChannelRequest> ReadSecretsAsync(
        Streams streams, AlertChannel channel, string[] headers, CancellationToken cancellation)
    {
        Task<string> ReadAsync(string what) => HiddenLine.ReadAsync(streams, $"{what}: ", cancellation);
        if (headers.Any(name => name.AsSpan().ContainsAny(":= ")))
            throw new RefusedException("--header takes only a name; the value is read from standard input");
        var request = new SetChannelRequest { Channel = channel };
        if (channel.Format == "pagerduty")
        {
            var first = await ReadAsync("Integration key, or the URL of another region");
            (request.Secret, request.RoutingKey) =
                first.Contains('/') ? (first, await ReadAsync("Integration key")) : (PagerDutyUrl, first);
        }
        else if (channel.Mail is not { User: "" })
            request.Secret = await ReadAsync(channel.Mail is null ? "URL" : "Password");
        foreach (var name in headers)
            request.Headers.Add($"{name}: {await ReadAsync(name)}");
        return request;
    }

    private static async Task WarnOfUnknownStackAsync(Session session, string stack, CancellationToken cancellation)
    {
        if (stack.Length == 0)
            return;
        var all = await session.Api.ListStacksAsync(new ListStacksRequest(), cancellationToken: cancellation);
        if (all.Stacks.All(known => known.Name != stack))
            session.Warn([$"there is no stack '{stack}', so the channel gets no alerts until one is applied"]);
    }

    private static (string Host, int Port) ParseServer(string text) =>
        Uri.TryCreate($"smtp://{text}", UriKind.Absolute, out var url) && url is { UserInfo: "", PathAndQuery: "/" }
            ? (url.IdnHost, url.Port > 0 ? url.Port : 587) : throw new FormatException("expected HOST[:PORT]");

    private static Argument<string> Name() => new("CHANNEL") { Description = "name of the channel" };
}
