using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Logins;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Operating;

/// <summary>Implements <c>orc dashboard</c>.</summary>
internal static class DashboardCommand
{
    public static Command Create(Shell shell)
    {
        var url = Flag.Text("--url", "URL", "the address of a proxy or a tunnel [that of a server]");
        var command = new Command("dashboard", "Open the dashboard with your rights, and print the link") { url };
        return shell.On(command, async (session, parse, stop) =>
        {
            var own = FindAddress(await session.Api.GetWebAsync(new(), cancellationToken: stop));
            var code = (await session.Auth.CreateLinkAsync(new(), cancellationToken: stop)).Code;
            var link = $"{(parse.GetValue(url) ?? own).TrimEnd('/')}/#/?link={code}";
            session.Error.WriteLine("This link logs you in once, within five minutes:");
            session.Out.Write(session.Json ? JsonOutput.Text(new JsonObject { ["url"] = link }) : $"{link}\n");
            Browser.Open(session, link);
            return ExitCode.Done;
        });
    }

    private static string FindAddress(WebStatus status) =>
        status.Servers.FirstOrDefault(server => server.Problem.Length == 0) is not { } listening
            ? throw new RefusedException(status.Listener.Port == 0
                ? "the dashboard is off; the cluster's owner switches it on with `orc api enable`"
                : "no server offers the dashboard; `orc api status` says why")
            : status.Listener.Hosts.FirstOrDefault(host => !host.StartsWith('*')) is { } name
                ? new UriBuilder(listening.Url) { Host = name }.Uri.AbsoluteUri : listening.Url;
}
