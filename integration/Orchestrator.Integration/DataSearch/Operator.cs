namespace Orchestrator.Integration.DataSearch;

/// <summary>The person of one step, who reads why services wait and runs the commands that the messages name.</summary>
/// <param name="healthy">The nodes of the volumes before the step.</param>
/// <param name="copiedMs">Before the step, the standby had all that was written until this time.</param>
internal sealed class Operator(
    World world, Step step, Excuses excuses, IReadOnlyDictionary<DataKind, Placement> healthy, long copiedMs)
{
    // The server needs this time to call a node down, and the cluster to do by itself what a message advises.
    private const long NoticeMs = 21_000;
    private const int ReactionSeconds = 45, AfterStopSeconds = 65, AdviceSeconds = 20, RecoverySeconds = 120;

    private readonly Random _dice = new(step.Dice);

    /// <summary>Waits until each service with a standby runs again or names a command. It may do neither.</summary>
    public async Task AwaitReactionAsync()
    {
        var sinceMs = Journal.NowMs;
        var data = world.Kinds.Single(Project.HasStandby);
        await Client.WithinAsync(
            step.Has(Act.AgentStop) || step.Has(Act.Shutdown) ? AfterStopSeconds : ReactionSeconds,
            async () => (!world.Machines.Away.Any() || Journal.NowMs > sinceMs + NoticeMs)
                && (world.IsWriting(data, sinceMs) || await HasReactedAsync(data)));
    }

    /// <summary>Follows the advice for each service, instead of waiting for the machines that are away.</summary>
    public async Task DecideAsync()
    {
        foreach (var data in world.Kinds)
        {
            string? refusal = null;
            // A command may need a second machine, so it has to work only if that is there.
            var mustWork = world.Machines.Away.Count() <= 1;
            await Client.WithinAsync(AdviceSeconds, async () =>
                (refusal = await FollowAsync(data, await world.MessageAsync(data))) is null || !mustWork);
            if (refusal is not null && mustWork)
                throw new FindingException($"{data} waits, and the advice does not work: {refusal}");
        }
    }

    /// <summary>Repairs all machines in a random order, and applies the compose file.</summary>
    public async Task RepairAsync()
    {
        var away = world.Machines.Away.ToArray();
        _dice.Shuffle(away);
        foreach (var host in away)
        {
            await world.Machines.RepairAsync(host);
            if (host != away[^1])
                await Task.Delay(_dice.Next(3000));
        }
        await world.AwaitServerAsync();
        if (!await Client.WithinAsync(RecoverySeconds, AreAllUsableAsync))
            throw new FindingException($"only {string.Join(", ", await world.UsableWorkersAsync())} are back");
        var applied = new CommandResult(0, "", "");
        if (!await Client.WithinAsync(AdviceSeconds, async () => (applied = await ApplyAsync()).ExitCode == 0))
            throw new FindingException($"the stack is refused: {Client.Summary(applied)}");
    }

    /// <summary>Waits until a service writes in the repaired cluster, and follows the advice that stays.</summary>
    public async Task RecoverAsync(DataKind data)
    {
        var (sinceMs, readMs, message, refusal) = (Journal.NowMs, Journal.NowMs, "", (string?)null);
        var runs = await Client.WithinAsync(RecoverySeconds, async () =>
        {
            if (world.IsWriting(data, sinceMs) && await IsSettledAsync(data))
                return true;
            if (Journal.NowMs < readMs + NoticeMs)
                return false;
            var earlier = message;
            message = await world.MessageAsync(data);
            if (message != earlier)
                world.Trace($"{data} waits: {message}");
            if (Advice.In(earlier).Count > 0)
                refusal = await FollowAsync(data, message);
            readMs = Journal.NowMs;
            return false;
        });
        if (!runs)
            throw new FindingException(refusal is null
                ? $"{data} waits, and no command is named that keeps its data: \"{message}\""
                : $"{data} waits, and the advice does not work: {refusal}");
    }

    /// <summary>Runs a command that decides which files a service gets, and notes the loss that this accepts.</summary>
    public async Task<CommandResult> ConfirmAsync(DataKind data, params string[] command)
    {
        var result = await world.Orc.RunAsync(command);
        // A command that has lost its server may still take effect later.
        var untilMs = result.ExitCode == 0 ? Journal.NowMs : long.MaxValue;
        if (command[1] != "move")
            excuses.Confirm(data, KeptUntilMs(data, command, result), untilMs);
        return result;
    }

    private long KeptUntilMs(DataKind data, string[] command, CommandResult result)
    {
        if (command.Contains(Backups.FileOf(data)))
            return world.Backups.CompleteUntilMs;
        if (command[1] != "failover" || step.Has(Act.OlderDisk) || step.Has(Act.RestoreCluster))
            return 0;
        // Another node than those two may have an older copy, whose age the command has told.
        return world.Machines.Workers.Any(worker => !healthy[data].HasCopyOn(worker)
            && result.Output.Contains(worker, StringComparison.Ordinal)) ? 0 : copiedMs;
    }

    private async Task<bool> HasReactedAsync(DataKind data)
    {
        if (await world.ReplicasAsync(data) is [])
            return true;
        if (Advice.In(await world.MessageAsync(data)) is [])
            return false;
        var sinceMs = Journal.NowMs;
        await Client.WithinAsync((int)(NoticeMs / 1000), () => Task.FromResult(world.IsWriting(data, sinceMs)));
        return true;
    }

    private async Task<bool> AreAllUsableAsync()
    {
        await world.ActivateAllAsync();
        return (await world.UsableWorkersAsync()).Count == world.Machines.Workers.Count;
    }

    private async Task<CommandResult> ApplyAsync()
    {
        var applied = await world.Project.ApplyAsync();
        foreach (var data in world.Kinds.Where(_ => applied.ExitCode != 0))
            await FollowAsync(data, applied.Error);
        return applied;
    }

    private async Task<bool> IsSettledAsync(DataKind data) => await world.ReplicasAsync(data) is [var only]
        && Lab.State(only) == "RUNNING" && Lab.Text(only, "desired") != "DESIRED_SHUTDOWN"
        && Lab.Text(only, "service") == world.Project.ServiceOf(data);

    /// <returns>The refusals, if the message names commands and none of them works.</returns>
    private async Task<string?> FollowAsync(DataKind data, string message)
    {
        var named = Advice.In(message).Where(advice => advice.Words.Contains(world.Project.VolumeOf(data))
            && (!advice.GivesUp || excuses.IsAbandoned(data))).ToArray();
        if (named.Length == 0 || await world.UsableWorkersAsync() is not [var node, ..])
            return null;
        world.Trace($"{data} is advised: {message}");
        _dice.Shuffle(named);
        var refusals = new List<string>();
        foreach (var advice in named.OrderBy(advice => advice.GivesUp))
        {
            // No lease stops a writer without a standby, so a person switches its machine off first.
            foreach (var worker in world.Machines.Away.Where(_ => !Project.HasStandby(data)))
                await SwitchOffAsync(worker);
            var command = advice.Complete(Backups.FileOf(data), node);
            if (await ConfirmAsync(data, command) is not { ExitCode: not 0 } refused)
                return null;
            refusals.Add($"orc {string.Join(' ', command)}: {Client.Summary(refused)}");
        }
        return string.Join("; ", refusals);
    }

    private Task SwitchOffAsync(string worker)
    {
        excuses.Fail(worker);
        return world.Machines.PowerOffAsync(worker);
    }
}
