using System.CommandLine;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Hosting;
using Orchestrator.Daemon;

namespace Orchestrator.Tests.Docs;

/// <summary>The programs that the manual describes, with all of their commands.</summary>
internal static class Programs
{
    public static IReadOnlyDictionary<string, Command> All { get; } = new Dictionary<string, Command>
    {
        ["orc"] = CommandTree.Build(new Shell(Streams.OfProcess(), _ => throw new InvalidOperationException()), null),
        ["orcd"] = DaemonCommands.Create(),
    };
}
