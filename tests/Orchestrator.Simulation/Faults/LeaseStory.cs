using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Faults;

/// <summary>Keeps owners and their standbys away from the servers for longer than a lease, so that standbys extend
/// it. More goes wrong before, during and after that.</summary>
/// <param name="cluster">The cluster of the run.</param>
/// <param name="untilMs">The time at which all failures end.</param>
internal sealed class LeaseStory(SimulatedCluster cluster, long untilMs)
{
    /// <summary>Only the agents of seeds from this one on extend leases.</summary>
    public const ulong FirstSeed = 2 * StandbyStory.FirstSeed;

    // The stack runs by now, and has a standby.
    private const int SettledMs = 12_000;

    private Dice Dice => cluster.Dice;

    public void Begin()
    {
        After(1200, () => cluster.User.Ask(
            new ApplyStack(cluster.SharesVolumes ? SharedStory.Stack(Dice) : StandbyStory.Stack(Dice))));
        After(SettledMs, Disturb);
        if (cluster.LosesOnlyServers)
            return;
        if (cluster.SharesVolumes)
            StandbyStory.Disturb(cluster, SettledMs, untilMs);
        if (Dice.Chance(50))
            After(3000, () => cluster.Trouble(untilMs, Dice.Of(2500, 8000)));
        if (Dice.Chance(25))
            After(1500, () => cluster.Use(untilMs, 6000));
    }

    private void Disturb()
    {
        var lastsMs = Dice.Between(8000, 50_000);
        After(lastsMs + Dice.Between(3000, 25_000), Disturb);
        if (cluster.LosesOnlyServers)
            TakeServersAway(lastsMs);
        else if (Dice.Of(StandbyGroups.Of(cluster.Log.Newest), g => g.Standby is not null) is { } group)
            Disturb(group, lastsMs);
    }

    private void Disturb(StandbyGroup group, int lastsMs)
    {
        var former = group.Record.NodeId;
        if (Dice.Chance(30))
        {
            cluster.User.Ask(new DrainNode(former, Availability.Drain, null));
            After(Dice.Between(1000, 4000), () => cluster.User.Ask(new DrainNode(former, Availability.Active, null)));
        }
        After(Dice.Of(Dice.Between(0, 600), Dice.Between(0, 4000)), () =>
        {
            var present = StandbyGroups.Find(cluster.Log.Newest, group.Volumes[0].Name)?.Standby?.Id ?? former;
            Separate(cluster.Machine(group.OwnerId)!, cluster.Machine(Dice.Of(former, present, present))!, lastsMs);
        });
    }

    private void Separate(SimulatedMachine owner, SimulatedMachine standby, int lastsMs)
    {
        var standbyMs = Dice.Of(lastsMs, Dice.Between(5000, 50_000), Dice.Between(5000, lastsMs));
        if (Dice.Chance(25))
            TakeServersAway(standbyMs);
        else
            CutOff(standby, standbyMs);
        if (Dice.Chance(85))
            CutOff(owner, lastsMs);
        if (Dice.Chance(50))
        {
            standby.AreCopiesStuck = true;
            After(lastsMs, () => standby.AreCopiesStuck = false);
            if (Dice.Chance(50))
                After(standbyMs - 2000, () => Destroy(owner, Dice.Of(100, 30_000)));
        }
        for (var count = Dice.Between(0, 2); count > 0; count--)
            After(Math.Max(0, standbyMs - Dice.Wait(6000)), () => Strike(owner, standby));
    }

    private void Strike(SimulatedMachine owner, SimulatedMachine standby)
    {
        var lastsMs = Dice.Between(100, 12_000);
        switch (Dice.Between(1, 7))
        {
            case 1:
                var restarted = Dice.Of(owner, standby, standby);
                restarted.CrashAgent();
                After(lastsMs / 4, restarted.StartAgent);
                break;
            case 2 when standby.Agent is { } agent:
                cluster.Trace.Write(agent.NodeId, $"agent is paused");
                agent.Pause();
                After(lastsMs, agent.Resume);
                break;
            case 3 or 4:
                var (victim, wiped) = (Dice.Of(owner, standby, standby), Dice.Chance(20));
                victim.PowerOff();
                After(lastsMs / 2, () => victim.PowerOn(wiped));
                break;
            case 5:
                StandbyStory.Cut(cluster, standby.Name, owner.Name, lastsMs);
                break;
            case 6 or 7:
                foreach (var machine in new[] { owner, standby }.Where(_ => Dice.Chance(60)))
                    Destroy(machine, Dice.Between(1000, 30_000));
                break;
        }
    }

    private void Destroy(SimulatedMachine machine, int removedMs)
    {
        machine.IsLostForGood = true;
        machine.PowerOff();
        After(removedMs, () => cluster.User.Ask(new RemoveLostNode(machine.Name)));
    }

    private void TakeServersAway(int lastsMs)
    {
        var kind = Dice.Between(1, 3);
        if (kind == 3)
        {
            foreach (var machine in cluster.Machines)
                CutOff(machine, lastsMs);
            return;
        }
        foreach (var server in cluster.Servers.Where(server => server.IsRunning))
        {
            server.Crash(machine: kind == 1);
            After(lastsMs + Dice.Between(0, 2000), server.Restart);
        }
    }

    private void CutOff(SimulatedMachine machine, int lastsMs)
    {
        // A standby that still hears the leader obeys its recall, and so extends nothing.
        var hears = !cluster.LosesOnlyServers && Dice.Chance(15);
        foreach (var server in cluster.Servers)
        {
            StandbyStory.Cut(cluster, machine.Name, server.Name, lastsMs);
            if (!hears)
                StandbyStory.Cut(cluster, server.Name, machine.Name, lastsMs);
        }
    }

    private void After(long delayMs, Action action)
    {
        if (cluster.Time.NowMs + delayMs < untilMs)
            cluster.Time.After(delayMs, action);
    }
}
