using Orchestrator.Model.Isolating;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Rehearsals;

/// <summary>Volumes of a rehearsal that must be on one node, because services mount them together.</summary>
/// <param name="Nodes">The nodes that may get them. Those without the parent's data come first.</param>
public sealed record RehearsalPlace(IReadOnlyList<PreviewVolume> Volumes, IReadOnlyList<Node> Nodes)
{
    public static IEnumerable<RehearsalPlace> Of(ClusterState state, Rehearsal rehearsal)
    {
        var (spec, rest) = (StackDemands.Raise(state, rehearsal.Spec), rehearsal.Volumes.ToList());
        var mounts = RehearsedMount.Of(spec, spec).ToList();
        IEnumerable<(ServiceSpec Service, int Slot)> UsersOf(PreviewVolume volume) => mounts
            .Where(mount => mount.Volume.Name == volume.Name).Select(mount => (mount.Service, mount.Volume.SourceSlot));
        while (rest is [var first, ..])
        {
            List<PreviewVolume> tied = [first];
            rest.RemoveAt(0);
            while (rest.Find(other => tied.SelectMany(UsersOf).Intersect(UsersOf(other)).Any()) is { } next)
            {
                tied.Add(next);
                rest.Remove(next);
            }
            var users = tied.SelectMany(UsersOf).Select(user => user.Service).ToList();
            var nodes = state.Nodes.Values.Where(node => CopyPlan.Suits(state, node, users)).OrderBy(node =>
                (tied.Exists(volume => HasOriginal(state, node, volume)), state.ReplicasOn(node.Id).Live));
            yield return new RehearsalPlace(tied, [.. nodes]);
        }
    }

    private static bool HasOriginal(ClusterState state, Node node, PreviewVolume volume) =>
        state.Volumes.GetValueOrDefault(volume.Source)?.Copies.Any(copy => copy.NodeId == node.Id) == true;
}
