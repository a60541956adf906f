using Orchestrator.Model.Images;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Previews;

/// <summary>Finds what the nodes still have of removed previews. It needs only the state and the nodes' reports, so a
/// new leader continues the work, and a node that was down gets it later.</summary>
public sealed class PreviewLeftovers(ClusterState state)
{
    /// <summary>An apply builds its images before the preview exists. They stay for this time if it never does.
    /// </summary>
    public const long BuildMs = 6 * 3_600_000;

    private Dictionary<string, EndedPreview> Ended =>
        field ??= (state.Cluster?.EndedPreviews ?? []).ToDictionary(ended => ended.Stack);

    private HashSet<string> Needed => field ??=
    [
        .. state.Services.Values.SelectMany(NamedImages.Of),
        .. state.Histories.Values.SelectMany(history => history.Applies).SelectMany(apply => apply.Spec.Services)
            .Select(service => service.Container.ImageDigest),
    ];

    /// <summary>The volumes of removed previews. One that a service of another stack mounts is not among them.
    /// </summary>
    public IReadOnlyList<Volume> Volumes => field ??=
        [.. state.Volumes.Values.Where(volume => IsGone(volume.Stack) && !IsMountedByOthers(volume))];

    /// <summary>Returns the volumes that no replica uses on the node any more.</summary>
    public IEnumerable<Volume> VolumesOn(string nodeId) => Volumes.Where(volume =>
        volume.On(nodeId) is { Held: "" } && !VolumeNames.Users(state, nodeId, volume.Name).Any());

    /// <summary>Returns the names and digests that a node must remove, each with its preview.</summary>
    public IEnumerable<(string Stack, string Name)> ImagesOf(IEnumerable<NodeImage> images, long nowMs) =>
        images.SelectMany(image => Of(image, nowMs));

    /// <summary>Returns whether the state has nothing of a preview but the note of its end.</summary>
    public bool IsCleared(string stack) => state.Stacks.ContainsKey(stack)
        || (Volumes.All(volume => volume.Stack != stack) && !HasServices(stack));

    private IEnumerable<(string Stack, string Name)> Of(NodeImage image, long nowMs)
    {
        var old = (from name in image.Names
                   let stack = PreviewNames.StackOfImage(name.Name)
                   where stack is not null && IsGone(stack) && !HasServices(stack) && IsOld(stack, name, nowMs)
                   select (stack, name.Name)).ToList();
        // An image goes with its last name, and the parent may run the same one.
        if (old.Count > 0)
            return old.Count == image.Names.Count && Needed.Contains(image.Digest) ? old.Skip(1) : old;
        var owner = Ended.Values.FirstOrDefault(ended => ended.Images.Contains(image.Digest));
        return owner is null || Needed.Contains(image.Digest) || image.Names.Any(name => name.MadeMs > 0) ? []
            : [(owner.Stack, image.Digest)];
    }

    private bool IsOld(string stack, NodeImageName name, long nowMs) =>
        name.MadeMs <= Math.Max(nowMs - BuildMs, Ended.GetValueOrDefault(stack)?.EndedMs ?? 0);

    private bool IsGone(string stack) => PreviewNames.IsPreview(stack) && !state.Stacks.ContainsKey(stack);

    private bool HasServices(string stack) => state.Services.Values.Any(service => service.Stack == stack);

    private bool IsMountedByOthers(Volume volume) => state.Services.Values.Any(service => service.Stack != volume.Stack
        && service.Spec.Container.Mounts.Any(mount => VolumeNames.Of(service.Stack, mount) is { } name
            && (name == volume.Name || (Names.IsSlotOf(volume.Name, out var whole) && whole == name))));
}
