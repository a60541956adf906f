using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;

namespace Orchestrator.Cli.Operating;

internal static class VersionCommand
{
    public static Command Create(Shell shell) => shell.On(new Command("version", "Show the version of this program"), (session, _, _) =>
    {
        var json = new JsonObject { ["version"] = Release.Version };
        session.Out.Write(session.Json ? JsonOutput.Text(json) : $"orc {Release.Version}\n");
        return Task.FromResult(ExitCode.Done);
    });
}
