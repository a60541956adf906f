using Grpc.Core;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Commands;

/// <summary>Runs one command on the leader. The command ends without an answer if the leadership ends.</summary>
internal sealed class CommandCall(
    SimulatedCluster cluster, SimulatedServer server, LeaderWork work, VolumeCommand command)
{
    private const long PollMs = 100, PatienceMs = 30_000;

    private readonly List<Operation> _releases = [];
    private bool _hasEnded;

    public Action? AtEnd { get; init; }

    public SimulatedCluster Cluster => cluster;

    public ClusterState State => server.State;

    public StandbyFacts Facts => work.Standbys();

    public static void Start(SimulatedCluster cluster, VolumeCommand command)
    {
        if (cluster.Log.Leader is not { Work: { } work } server || !cluster.Log.IsLeader(server, work.Term))
            return;
        new CommandCall(cluster, server, work, command).Begin();
    }

    public void Begin()
    {
        cluster.Trace.Write("u", $"orc {command.Text}");
        Continue(command.Run(this).GetEnumerator(), () => true, PatienceMs);
    }

    public static RpcException Refusal(string why) => new RpcException(new Status(StatusCode.FailedPrecondition, why));

    /// <summary>Returns the machine of a node that answers the leader's calls.</summary>
    public SimulatedMachine Reach(string nodeId) =>
        TryReach(nodeId) ?? throw Refusal($"node {nodeId} does not answer");

    public SimulatedMachine? TryReach(string nodeId) =>
        work.Session(nodeId) is not null && cluster.Network.ReachBoth(server.Name, nodeId)
        && cluster.Machine(nodeId) is { Agent.IsPaused: false } machine ? machine : null;

    public Func<bool> Propose(params IReadOnlyList<Operation> operations) => Propose(operations, () => { });

    /// <summary>Keeps replicas away from the node's files until the command ends, and stops the present ones.</summary>
    public Func<bool> Hold(string volume, string nodeId)
    {
        var hold = new HoldVolume { Name = volume, NodeId = nodeId, Reason = "is used by a command", Stop = true };
        var release = new Operation { ReleaseVolume = new ReleaseVolume { Name = volume, NodeId = nodeId } };
        var isHeld = Propose([new Operation { HoldVolume = hold }], () => Remember(release));
        return () => isHeld() && !VolumeNames.Users(State, nodeId, volume).Any();
    }

    /// <summary>Puts files beside the node's volumes, and returns the name of their arrival.</summary>
    public string Send(string nodeId, IEnumerable<DataRecord> records)
    {
        var arrival = $"arrival{cluster.Dice.Next()}";
        Reach(nodeId).Pool.Arrived[arrival] = new SimulatedFiles(arrival, [.. records]);
        return arrival;
    }

    /// <summary>Sets aside the files that a move has left, and forgets their record.</summary>
    public Func<bool> RemoveOld(string volume, string nodeId)
    {
        if (DataRules.WhyNotDelete(State, VolumeLookup.Volume(State, volume), nodeId) is { } obstacle)
            throw Refusal(obstacle.Problem);
        Reach(nodeId).Pool.SetAside(volume);
        return Propose(new Operation { ForgetVolume = new ForgetVolume { Name = volume, NodeId = nodeId } });
    }

    private Func<bool> Propose(IReadOnlyList<Operation> operations, Action accepted)
    {
        ChangeResult? result = null;
        work.Propose(operations, answer =>
        {
            if ((result = answer).Refusal is null)
                accepted();
        });
        return () => result?.Refusal is { } refusal ? throw Refusal(refusal.Message) : result is not null;
    }

    // The leader may grant a hold after the command has ended with a refusal. The command must release that hold, too,
    // as the real VolumeHolds does.
    private void Remember(Operation release)
    {
        if (_hasEnded)
            work.Propose([release], _ => { });
        else if (!_releases.Contains(release))
            _releases.Add(release);
    }

    private void Continue(IEnumerator<Func<bool>> steps, Func<bool> condition, long leftMs)
    {
        try
        {
            var (isReady, goesOn) = (condition(), true);
            if (!isReady && leftMs <= 0)
                throw Refusal("it took too long");
            if (isReady)
                goesOn = steps.MoveNext();
            if (goesOn)
                work.After(PollMs, () => Continue(steps, steps.Current, isReady ? PatienceMs : leftMs - PollMs));
            else
                End("done");
        }
        catch (RpcException refusal)
        {
            End(refusal.Status.Detail);
        }
    }

    private void End(string answer)
    {
        cluster.Trace.Write("u", $"orc {command.Text}: {answer}");
        _hasEnded = true;
        if (_releases.Count > 0)
            work.Propose(_releases, _ => { });
        AtEnd?.Invoke();
    }
}
