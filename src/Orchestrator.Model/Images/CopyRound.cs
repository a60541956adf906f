using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Decides in one round which nodes shall copy or delete the manifests of the cluster's registry. It adds up
/// the content that each node gets, so that the copies spread over the nodes.</summary>
internal sealed class CopyRound
{
    private readonly ClusterState _state;
    private readonly long _nowMs;
    private readonly int _wanted;
    private readonly HashSet<string> _live, _lasting;
    private readonly Dictionary<string, long> _bytes;

    public CopyRound(ClusterState state, long nowMs, long lostAfterMs)
    {
        (_state, _nowMs, _wanted) = (state, nowMs, CopyRules.Wanted(state.Cluster));
        // After a restore from a backup, the state shows even dead nodes as ready until the leader notices their
        // silence. So only nodes that have connected since then count. Otherwise the only real copy could be deleted.
        var restoreId = state.Cluster?.RestoreId ?? "";
        _live = NodesWhere(n => CopyRules.IsLive(n) && n.RestoreId == restoreId);
        _lasting = NodesWhere(n => n.Availability == Availability.Active
            && (n.Status != NodeStatus.NodeDown || nowMs - n.StatusSinceMs < lostAfterMs));
        _bytes = state.Nodes.Values.Where(CopyRules.IsLive)
            .ToDictionary(n => n.Id, n => state.Registry.On(n.Id).Bytes, StringComparer.Ordinal);
    }

    /// <summary>Returns the nodes that shall copy or delete the manifest, or null if there is nothing to do or no node
    /// can take it.</summary>
    public SetCopies? Plan(RegistryManifest manifest)
    {
        if (manifest is { AskedNodeIds.Count: 0 } && manifest.NodeIds.Count == _wanted
            && manifest.NodeIds.All(_live.Contains))
            return null;
        var live = manifest.NodeIds.Where(_live.Contains).ToList();
        return live.Count >= _wanted ? Release(manifest, live) : Ask(manifest);
    }

    // Chooses the nodes that may delete the manifest. Those with the least content keep it.
    private SetCopies? Release(RegistryManifest manifest, IEnumerable<string> live)
    {
        var kept = live.OrderBy(IsOutboundOnly).ThenBy(id => _bytes.GetValueOrDefault(id, long.MaxValue))
            .ThenBy(id => id, StringComparer.Ordinal).Take(_wanted).ToList();
        var surplus = manifest.NodeIds.Concat(manifest.AskedNodeIds).Except(kept, StringComparer.Ordinal).ToList();
        Count(manifest, surplus, -1);
        return surplus.Count == 0 ? null : Change(manifest, [], surplus);
    }

    // Chooses more nodes to copy the manifest. A node that could not copy it keeps trying if no other node can do it.
    private SetCopies? Ask(RegistryManifest manifest)
    {
        var asked = manifest.AskedNodeIds.Where(_lasting.Contains).ToLookup(id => HasFailed(manifest, id));
        var lacking = _wanted - manifest.NodeIds.Count(_lasting.Contains) - asked[false].Count();
        if (lacking <= 0)
            return null;
        var free = _bytes.Keys.Where(id => !manifest.NodeIds.Contains(id) && !manifest.AskedNodeIds.Contains(id))
            .OrderBy(IsOutboundOnly).ThenBy(id => _bytes[id]).ThenBy(id => id, StringComparer.Ordinal)
            .ToLookup(id => HasFailed(manifest, id));
        var chosen = free[false].Take(lacking).ToList();
        var trying = asked[true].Take(lacking - chosen.Count).ToList();
        chosen.AddRange(free[true].Take(lacking - chosen.Count - trying.Count));
        if (chosen.Count == 0)
            return null;
        Count(manifest, chosen, 1);
        var staying = asked[false].Concat(trying);
        return Change(manifest, chosen, manifest.AskedNodeIds.Except(staying, StringComparer.Ordinal));
    }

    // Such workers often share one line, so that they drop out together.
    private bool IsOutboundOnly(string nodeId) => _state.Nodes[nodeId].Description is { OutboundOnly: true };

    private bool HasFailed(RegistryManifest manifest, string nodeId) =>
        manifest.Failed.Any(f => f.NodeId == nodeId && _nowMs - f.AtMs < CopyPlan.RetryAfterMs);

    private void Count(RegistryManifest manifest, IEnumerable<string> nodes, int times)
    {
        foreach (var id in nodes.Where(_bytes.ContainsKey))
            _bytes[id] += times * ManifestKinds.SizeOf(manifest);
    }

    private HashSet<string> NodesWhere(Func<Node, bool> condition) =>
        _state.Nodes.Values.Where(condition).Select(n => n.Id).ToHashSet(StringComparer.Ordinal);

    private static SetCopies Change(
        RegistryManifest manifest, IEnumerable<string> ask, IEnumerable<string> release) => new()
        {
            Repository = manifest.Repository,
            Digest = manifest.Digest,
            Ask = { ask },
            Release = { release },
        };
}
