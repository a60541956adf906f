using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A node may delete an image of the cluster's registry only if two others have it, or had it until they lost
/// their disks.</summary>
internal sealed class RegistryImages(SimulatedCluster cluster) : Invariant(cluster)
{
    private const int Copies = 2;

    private IEnumerable<RegistryManifest> Manifests =>
        Cluster.Log.Newest.Registry.Repositories.Values.SelectMany(r => r.Manifests.Values);

    public override void Applied(ClusterState before, LogEntry entry)
    {
        foreach (var set in entry.Change.Operations.Select(o => o.SetCopies).OfType<SetCopies>())
            if (before.Registry.Find(set.Repository, set.Digest) is { } old
                && entry.State.Registry.Find(set.Repository, set.Digest) is { } now)
                foreach (var released in old.NodeIds.Except(now.NodeIds))
                    CheckReleased(released, now);
    }

    public override void Check()
    {
        foreach (var manifest in Manifests)
            foreach (var machine in manifest.NodeIds.Select(Cluster.Machine).OfType<SimulatedMachine>())
                if (!Has(machine, manifest.Digest) && !HasLostDisk(machine))
                    throw Violation($"{machine.Name} counts as having {manifest.Digest}, but does not have it");
    }

    public override IEnumerable<string> Unsettled()
    {
        var state = Cluster.Log.Newest;
        var tags = state.Registry.Repositories.GetValueOrDefault(ImagePushes.Repository)?.Tags;
        foreach (var tag in Cluster.Pushes.Acknowledged.Where(t => tags?.ContainsKey(t) != true))
            yield return $"tag {tag} is gone";
        foreach (var manifest in Manifests.Where(m => Cluster.Machines.Any(c => c.IsOn && Has(c, m.Digest))))
        {
            var live = manifest.NodeIds.Count(id => CopyRules.IsLive(state.Nodes[id]));
            var possible = state.Nodes.Values.Count(
                n => CopyRules.IsLive(n) || (CopyRules.IsLive(n) && manifest.NodeIds.Contains(n.Id)));
            if (live < Math.Min(Copies, possible))
                yield return $"{manifest.Digest} is on {live} of {possible} nodes";
        }
    }

    private void CheckReleased(string nodeId, RegistryManifest manifest)
    {
        var others = Cluster.Machines.Count(m => m.Name != nodeId
            && (Has(m, manifest.Digest) || (HasLostDisk(m) && manifest.NodeIds.Contains(m.Name))));
        if (others < Copies)
            throw Violation($"{nodeId} may delete {manifest.Digest}, which only {others} others have");
    }

    private static bool Has(SimulatedMachine machine, string digest) => machine.RegistryImages.ContainsKey(digest);

    private static bool HasLostDisk(SimulatedMachine machine) => machine.WasWiped || machine.IsLostForGood;
}
