using Grpc.Core;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Lets machines return to a cluster that was restored from a backup. Each machine first reports all its replicas and
/// volumes, because some of them may be newer than the backup.
/// </summary>
internal static class Returns
{
    private const int MessagesMost = 200, ReplicasMost = 10_000, VolumesMost = 10_000, PartVolumes = 1000;
    private const int PartBytes = ReplicatedStore.ChangeBytesMax / 2;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    /// <summary>Returns whether the node has not registered since the cluster was restored.</summary>
    public static bool IsDue(ClusterState state, string nodeId) => state.Cluster is { RestoreId.Length: > 0 } cluster
        && state.Nodes.GetValueOrDefault(nodeId)?.RestoreId != cluster.RestoreId;

    /// <summary>Asks the machine for its replicas and volumes.</summary>
    public static async Task<Holdings> AskAsync(
        IAsyncStreamReader<AgentMessage> requests, IServerStreamWriter<ServerMessage> responses,
        CancellationToken cancellation)
    {
        var all = new Holdings();
        await responses.WriteAsync(new ServerMessage { TellHoldings = new() }, cancellation);
        for (var messages = 0; messages < MessagesMost; messages++)
        {
            using var limit = new TimeLimit(s_patience, cancellation);
            if (!await limit.RunAsync("the agent's list of its replicas", requests.MoveNext)
                || requests.Current.Holdings is not { } told)
                break;
            all.MergeFrom(told);
            if (!told.More && all.Replicas.Count <= ReplicasMost && all.Volumes.Count <= VolumesMost)
                return all;
        }
        throw new RpcException(new Status(
            StatusCode.InvalidArgument, "the agent did not tell its replicas completely, or has too many"));
    }

    /// <summary>
    /// Converts the agent's registration and its report of replicas and volumes to operations on the state. They are
    /// split into parts that each fit into one change. The node becomes ready in the last part.
    /// </summary>
    public static IEnumerable<IReadOnlyList<Operation>> InParts(
        Register register, Holdings holdings, ClusterState state)
    {
        var (bytes, part) = (0, new List<Operation>());
        foreach (var operation in Operations(register, holdings, state))
        {
            bytes += operation.CalculateSize();
            if (bytes > PartBytes && part.Count > 0)
            {
                yield return part;
                (bytes, part) = (operation.CalculateSize(), []);
            }
            part.Add(operation);
        }
        yield return part;
    }

    // The reports about known replicas come before the unknown replicas. If a known replica has ended since the backup,
    // its slot is then free for its successor.
    private static IEnumerable<Operation> Operations(Register register, Holdings holdings, ClusterState state)
    {
        var usual = Registration.Operations(register, state);
        usual.First(o => o.PutNode is not null).PutNode.EarlierNumber = holdings.NodeNumber;
        return
        [
            .. usual.Where(o => o.SetNodeStatus is null),
            .. holdings.Volumes.Chunk(PartVolumes).Select(
                    v => new Operation { AdoptVolumes = new() { NodeId = register.NodeId, Volumes = { v } } }),
            .. Missing(register.NodeId, holdings, state),
            .. holdings.Replicas.Where(r => IsNew(state, r)).Select(r => Adopt(register.NodeId, r, holdings.Networks)),
            .. Copies(register.NodeId, holdings.Manifests.ToHashSet(StringComparer.Ordinal), state),
            .. usual.Where(o => o.SetNodeStatus is not null),
            new Operation { EndReturn = new() { NodeId = register.NodeId } },
        ];
    }

    // A volume with a standby may have moved away after the backup, so no message may offer its files on this node.
    private static IEnumerable<Operation> Missing(string nodeId, Holdings holdings, ClusterState state) =>
        state.Volumes.Values.Where(volume => volume.On(nodeId) is { Filled: true, LeftBehind: false })
            .Select(volume => volume.Name).Except(holdings.Volumes.Select(held => held.Name))
            .Where(name => !DataPaths.IsPath(name)).Chunk(PartVolumes)
            .Select(part => new Operation { AdoptVolumes = new AdoptVolumes { NodeId = nodeId, Missing = { part } } });

    // Copies of images in the cluster's registry may have moved to other machines after the backup. So the record is
    // corrected for each machine. Otherwise a machine would delete images that no other one has.
    private static IEnumerable<Operation> Copies(string nodeId, HashSet<string> complete, ClusterState state)
    {
        foreach (var manifest in state.Registry.Repositories.Values.SelectMany(r => r.Manifests.Values))
        {
            var (digest, isComplete) = (manifest.Digest, complete.Contains(manifest.Digest));
            if (manifest.NodeIds.Contains(nodeId) == isComplete)
                continue;
            if (isComplete)
                yield return new Operation
                {
                    SetCopies = new() { Repository = manifest.Repository, Digest = digest, Ask = { nodeId } },
                };
            yield return new Operation
            {
                ReportCopy = new() { NodeId = nodeId, Digest = digest, Failed = !isComplete },
            };
        }
    }

    private static bool IsNew(ClusterState state, FoundReplica replica) =>
        replica is { Spec: not null, Observed: not null } && !replica.Observed.State.IsFinal()
        && !state.Replicas.ContainsKey(replica.ReplicaId);

    private static Operation Adopt(string nodeId, FoundReplica replica, IEnumerable<Network> networks) => new()
    {
        AdoptReplica = new()
        {
            NodeId = nodeId,
            Replica = replica,
            Networks = { networks.Where(n => replica.Observed.Addresses.ContainsKey(n.Id)) },
        },
    };
}
