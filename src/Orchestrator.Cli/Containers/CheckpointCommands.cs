using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements `orc checkpoint` and `orc start --checkpoint`.</summary>
internal static class CheckpointCommands
{
    public static Command Create(Shell shell) =>
        new("checkpoint", "Save running containers of this machine, to continue them later")
        {
            Make(shell), List(shell), Remove(shell),
        };

    public static async Task<int> RestoreAsync(
        Session session, string container, string name, CancellationToken cancellation)
    {
        var request = new CheckpointName { Container = container, Name = name };
        return session.Say(await session.Checkpoints.RestoreAsync(request, cancellationToken: cancellation), container);
    }

    private static Command Make(Shell shell)
    {
        var (container, name) = (ContainerCommands.Name(), Name());
        var leaveRunning = Flag.Switch("--leave-running", "do not stop the container");
        var command = new Command("create", "Save the processes of a container, and stop it; needs criu")
        {
            container, name, leaveRunning,
        };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var request = new CreateCheckpointRequest
            {
                Container = parse.GetRequiredValue(container),
                Name = parse.GetRequiredValue(name),
                LeaveRunning = parse.GetValue(leaveRunning),
            };
            var made = await session.Checkpoints.CreateAsync(request, cancellationToken: cancellation);
            return session.Say(made, made.Name);
        });
    }

    private static Command List(Shell shell)
    {
        var container = ContainerCommands.Name();
        var command = new Command("ls", "List the checkpoints of a container") { container };
        command.Aliases.Add("list");
        return shell.OnList(command, async (session, parse, cancellation) =>
        {
            var request = new LocalName { Name = parse.GetRequiredValue(container) };
            var all = (await session.Checkpoints.ListAsync(request, cancellationToken: cancellation)).Checkpoints;
            return session.Show(() => JsonOutput.List(all, JsonOutput.Of), () => Table(all, session.Time));
        });
    }

    private static Command Remove(Shell shell)
    {
        var (container, name) = (ContainerCommands.Name(), Name());
        var command = new Command("rm", "Remove a checkpoint") { container, name };
        command.Aliases.Add("remove");
        async Task DryRunAsync(DryRun dryRun, ParseResult parse)
        {
            var (owner, wanted) = (parse.GetRequiredValue(container), parse.GetRequiredValue(name));
            var all = await dryRun.Session.Checkpoints.ListAsync(
                new LocalName { Name = owner }, cancellationToken: dryRun.Stop);
            if (!all.Checkpoints.Any(checkpoint => checkpoint.Name == wanted))
                throw new RefusedException(Text.OneLine($"container {owner} has no checkpoint {wanted}"));
            dryRun.Result.AddRemoval("checkpoint", wanted, $"of container {owner}");
        }
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            var request = new CheckpointName
            {
                Container = parse.GetRequiredValue(container),
                Name = parse.GetRequiredValue(name),
            };
            var removed = await session.Checkpoints.RemoveAsync(request, cancellationToken: cancellation);
            return session.Say(removed, removed.Name);
        });
    }

    private static Argument<string> Name() => new("CHECKPOINT") { Description = "name of the checkpoint" };

    private static Table Table(IEnumerable<LocalCheckpoint> checkpoints, TimeProvider time)
    {
        var table = new Table("NAME", "AGE", "SIZE");
        foreach (var one in checkpoints)
            table.Add(one.Name, Text.Age(one.CreatedAtUnixMs, time), Amount.Bytes(one.SizeBytes));
        return table;
    }
}
