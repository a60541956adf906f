using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Invariants;

namespace Orchestrator.Simulation.Running;

/// <param name="Failure">The invariant that did not hold, or the exception that was thrown. Null: the run
/// succeeded.</param>
/// <param name="Changes">The number of changes in the log.</param>
/// <param name="CalmMs">The time that the cluster needed to recover after the failures had ended.</param>
internal sealed record Outcome(ulong Seed, string? Failure, int Changes, long VirtualMs, long CalmMs, IReadOnlyList<string> Trace);

/// <summary>Runs one seed, first with failures, and then without them until the cluster has recovered.</summary>
internal static class SimulationRun
{
    private const int TroubleMsMin = 20_000, TroubleMsMax = 60_000;
    private const long ConvergeMsMax = 300_000, PollMs = 1000;

    // No run needs nearly as many changes, so a run with more of them is in an endless loop.
    private const int ChangesMax = 10_000;

    public static Outcome Of(ulong seed, Rules rules, bool traces)
    {
        var cluster = new SimulatedCluster(seed, rules, traces);
        var calmMs = 0L;
        string? failure = null;
        try
        {
            calmMs = Play(cluster);
            cluster.Loss?.Play(untilMs => Run(cluster, untilMs));
            if (OutageStory.IsPlayedIn(cluster))
            {
                OutageStory.Begin(cluster);
                Run(cluster, cluster.Time.NowMs + OutageStory.LastsMs);
            }
        }
        catch (InvariantViolationException violation)
        {
            failure = violation.Message;
        }
#pragma warning disable CA1031 // The top of a run: whatever crashes is what the seed found.
        catch (Exception crash)
#pragma warning restore CA1031
        {
            failure = $"crash: {crash}";
        }
        if (failure is not null && traces)
            LastState.Write(cluster.Trace, cluster.Log.Newest);
        return new(seed, failure, cluster.Log.Entries.Count, cluster.Time.NowMs, calmMs, cluster.Trace.Lines);
    }

    private static long Play(SimulatedCluster cluster)
    {
        Run(cluster, Begin(cluster));
        cluster.Calm();
        var mends = cluster.Dice.Chance(70);
        var sound = 0;
        for (var waited = PollMs; ; waited += PollMs)
        {
            // The interval is slightly shorter than a second, so that the checks do not always coincide with scheduled
            // jobs.
            Run(cluster, cluster.Time.NowMs + PollMs - 7);
            if (waited % 10_000 == 0)
                LetGo(cluster);
            if (mends && waited % 10_000 == 0)
                Mend(cluster);
            var unsettled = waited >= 5000 ? cluster.Checks.Unsettled() : ["too early"];
            sound = unsettled.Count == 0 ? sound + 1 : 0;
            if (sound == 2)
                return waited;
            if (waited >= ConvergeMsMax)
                throw new InvariantViolationException($"not well {waited / 1000} s after the trouble ended: {string.Join("\n  ", unsettled)}");
        }
    }

    // Returns the time at which the failures end.
    private static long Begin(SimulatedCluster cluster)
    {
        var trouble = cluster.Dice.Between(TroubleMsMin, TroubleMsMax);
        if (cluster.Loss is { } loss)
            return loss.Begin(trouble);
        if (cluster.KeepsData)
            new DataStory(cluster, trouble *= 3).Begin();
        else if (cluster.ExtendsLeases)
            new LeaseStory(cluster, trouble *= 3).Begin();
        else if (cluster.HasStandbys)
            StandbyStory.Begin(cluster, trouble *= 2);
        else if (cluster.Sleeps)
            SleepStory.Begin(cluster, trouble *= 2);
        else if (cluster.HasSizes)
            SizeStory.Begin(cluster, trouble *= 4);
        else if (cluster.Seed >= MoveStory.FirstSeed)
            MoveStory.Begin(cluster, trouble);
        cluster.Nodes?.Begin(trouble *= cluster.Nodes.IsGentle ? 6 : 3);
        if (cluster.Releases)
            ReleaseStory.Begin(cluster, trouble *= ReleaseStory.IsGentle(cluster) ? 2 : 1);
        if (cluster.ChangesStacks && !ReleaseStory.IsGentle(cluster))
            ChangeStory.Begin(cluster, trouble);
        cluster.Start();
        if (cluster.ExtendsLeases || SleepStory.IsGentle(cluster) || ReleaseStory.IsGentle(cluster)
            || cluster.Nodes is { IsGentle: true })
            return trouble;
        // A service sleeps only in a quiet moment.
        var slower = cluster.Sleeps ? 2 : cluster.Nodes is null && !cluster.HasSizes ? 1 : 3;
        cluster.Time.After(1500, () => cluster.Use(trouble, cluster.Dice.Of(1500, 4000) * slower));
        cluster.Time.After(2000, () => cluster.Pushes.Push(trouble, cluster.Dice.Of(2000, 8000)));
        cluster.Time.After(3000, () => cluster.Trouble(trouble, cluster.Dice.Of(800, 2500, 6000) * slower));
        return trouble;
    }

    private static void LetGo(SimulatedCluster cluster)
    {
        if (cluster.KeepsData)
            Commands.Advice.Follow(cluster);
        foreach (var removal in Users.RemoveLostNode.OfHeldReplicas(cluster))
            cluster.User.Ask(removal);
        foreach (var removal in cluster.KeepsData ? [] : Users.RemoveLostNode.OfHeldDrains(cluster))
            cluster.User.Ask(removal);
        foreach (var start in cluster.ChangesStacks ? Users.SwitchStack.StartAll(cluster.Log.Newest) : [])
            cluster.User.Ask(start);
        foreach (var action in Users.SteerRollout.ResumeAndPromoteAll(cluster.Log.Newest))
            cluster.User.Ask(action);
    }

    private static void Mend(SimulatedCluster cluster)
    {
        foreach (var stack in cluster.Log.Newest.Stacks.Keys)
            if (Users.UpdateImage.Mend(cluster.Log.Newest, stack) is { } action)
                cluster.User.Ask(action);
    }

    private static void Run(SimulatedCluster cluster, long untilMs)
    {
        while (cluster.Time.Step(untilMs))
            if (cluster.Log.Entries.Count > ChangesMax)
                throw new InvariantViolationException($"no end of changes: {ChangesMax} at {cluster.Time.NowMs} ms");
    }
}
