using System.CommandLine;
using System.Runtime.CompilerServices;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Daemon;

namespace Orchestrator.Tests.Docs;

/// <summary>The programs that the manual describes, with all of their commands.</summary>
internal static class Programs
{
    public static IReadOnlyDictionary<string, Command> All { get; } = new Dictionary<string, Command>
    {
        ["orc"] = Build(new Shell(Streams.OfProcess(), _ => throw new InvalidOperationException()), null),
        ["orcd"] = DaemonCommands.Create(),
    };

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern RootCommand Build(Shell shell, string? first);
}
