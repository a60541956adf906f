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
    public static Command Create(Shell shell) => new("channel", "Manage the receivers of alerts")
    {
        List(shell), Email(shell), Remove(shell),
        Set(shell, new("webhook", "Post alerts to a URL, which is read from standard input"),
            _ => new() { Kind = ChannelKind.Webhook }),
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

    private static Command List(Shell shell) => shell.On(new("ls", "List the channels"), async (session, _, stop) =>
    {
        var channels = (await session.Alerting.ListAlertsAsync(new(), cancellationToken: stop)).Channels;
        var table = new Table("NAME", "KIND", "TO", "STACK", "PROBLEM");
        foreach (var channel in channels)
            table.Add(
                channel.Name, $"{channel.Kind}".ToLowerInvariant(),
                string.Join(", ", channel.Mail?.To ?? [channel.Host]),
                channel.Stack, channel.Problem);
        return session.Show(() => JsonOutput.List(channels, JsonOutput.Of), () => table);
    });

    private static Command Remove(Shell shell)
    {
        var name = Name();
        return shell.On(new("rm", "Remove a channel") { name }, async (session, parse, stop) => session.Say(
            await session.Alerting.RemoveChannelAsync(
                new() { Name = parse.GetRequiredValue(name) }, cancellationToken: stop),
            "the channel is removed"));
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
        return shell.On(command, async (session, parse, stop) =>
        {
            var channel = new AlertChannel(read(parse))
            {
                Name = parse.GetRequiredValue(name), Stack = parse.GetValue(stack) ?? "",
                RootPem = parse.GetValue(root) is { } file ? File.ReadAllText(file) : "",
            };
            var secret = channel.Mail is { User: "" } ? ""
                : await HiddenLine.ReadAsync(session.Streams, channel.Mail is null ? "URL: " : "Password: ", stop);
            await session.Alerting.SetChannelAsync(
                new() { Channel = channel, Secret = secret }, cancellationToken: stop);
            return session.Say(channel, $"channel {channel.Name} is set, and has accepted a test message");
        });
    }

    private static (string Host, int Port) ParseServer(string text) =>
        Uri.TryCreate($"smtp://{text}", UriKind.Absolute, out var url) && url is { UserInfo: "", PathAndQuery: "/" }
            ? (url.IdnHost, url.Port > 0 ? url.Port : 587) : throw new FormatException("expected HOST[:PORT]");

    private static Argument<string> Name() => new("CHANNEL") { Description = "name of the channel" };
}
