using System.CommandLine;
using Orchestrator.Cli.Calls;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements the commands for containers of this machine. Each command exists in two forms, such as `orc
/// logs` and `orc container logs`. The second form searches only on this machine, and never in the cluster.</summary>
internal static class ContainerCommands
{
    public static Command Create(Shell shell)
    {
        var group = new Command("container", "Manage containers of this machine")
        {
            ListCommands.List(shell),
            ListCommands.Prune(shell),
            LocalStreams.Logs(shell),
            LocalStreams.Exec(shell),
            LifeCommands.Restart(shell),
            InspectCommands.Inspect(shell),
            EventsCommand.Create(shell),
        };
        foreach (var verb in Verbs(shell, withReplicas: false))
            group.Add(verb);
        return group;
    }

    /// <summary>Returns the commands that are only for containers of this machine, such as `orc run`. Commands such as
    /// `orc logs` are missing here, because they also accept services of the cluster.</summary>
    /// <param name="withReplicas">True if `run`, `top`, `stats` and `cp` may also mean the cluster.</param>
    public static IEnumerable<Command> Verbs(Shell shell, bool withReplicas) =>
    [
        RunCommands.Run(shell, withReplicas),
        RunCommands.Create(shell),
        LifeCommands.Start(shell),
        LifeCommands.Attach(shell),
        LifeCommands.Stop(shell),
        LifeCommands.Kill(shell),
        LifeCommands.Pause(shell),
        LifeCommands.Unpause(shell),
        LifeCommands.Wait(shell),
        LifeCommands.Rename(shell),
        LifeCommands.Update(shell),
        LifeCommands.Remove(shell),
        InspectCommands.Top(shell, withReplicas),
        InspectCommands.Port(shell),
        InspectCommands.Changes(shell),
        StatsCommand.Create(shell, withReplicas),
        CopyCommand.Create(shell, withReplicas),
        CommitCommand.Create(shell),
        ArchiveCommands.Export(shell),
    ];

    public static Argument<string> Name() => new("CONTAINER")
    {
        Description = "name or id of the container; the first characters of an id are enough",
    };

    public static Argument<string[]> Names(ArgumentArity? arity = null) =>
        new("CONTAINER")
        {
            Description = "names or ids; the first characters of an id are enough",
            Arity = arity ?? ArgumentArity.OneOrMore,
        };
}
