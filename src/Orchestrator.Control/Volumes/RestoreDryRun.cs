using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>Lists the steps of a restore for a dry run.</summary>
/// <param name="stops">True if the restore may stop the replicas that use a volume.</param>
internal sealed class RestoreDryRun(Proposals proposals, ClusterState state, Caller caller, bool stops)
{
    /// <param name="source">Such as "the archive".</param>
    /// <exception cref="Grpc.Core.RpcException">The restore would be refused.</exception>
    public void Add(RestorePlace place, string source)
    {
        var (volume, node, replaced) = place;
        PathTransfers.Check(state, volume, replaced, node);
        if (replaced is not null)
            AddHold(volume, replaced);
        caller.DryRun!.Add("restore", "volume", volume, $"on {node.Hostname} from {source}"
            + (replaced is null ? "" : $", in place of its files on {replaced.Hostname}"));
    }

    private void AddHold(string volume, Node node)
    {
        proposals.Simulate(state, VolumeHold.Describe(state, volume, node, "is being restored", stops));
        var result = caller.DryRun!;
        var listed = result.Steps.Where(step => step.Kind == "replica").Select(step => step.Name).ToList();
        var users = VolumeHold.UsersOf(caller.See(state), volume, node.Id)
            .Where(replica => replica.Desired == DesiredState.DesiredRunning)
            .Select(replica => FormattableString.Invariant($"{replica.Stack}/{replica.Service}.{replica.Slot}"));
        foreach (var user in users.Except(listed))
            result.Add("stop", "replica", user, "during the restore");
    }
}
