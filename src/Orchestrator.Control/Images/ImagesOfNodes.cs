using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Oci;

namespace Orchestrator.Control.Images;

/// <summary>Finds images on the connected nodes while a stack is applied.</summary>
internal sealed class ImagesOfNodes(IReadOnlyDictionary<string, SharingNode> nodes, ClusterState state)
{
    /// <summary>Finds an image of the cluster's own registry.</summary>
    /// <returns>The image, or an error if the registry lacks it. Null if the name belongs to another registry, or if a
    /// node has a later image of this name that was not pushed.</returns>
    public ImageAnswer? FindInRegistry(ImageReference reference, ServiceSpec service)
    {
        if (RegistryNames.Find(state, reference.ToString()) is not { } name)
            return null;
        if (PlatformImages.Find(state, name, service.Platform) is { } image && !IsBuiltAfter(name, reference, service))
            return new(name.Digest, ImageConfig.VolumesBeside(image.Volumes, UnnamedVolumes.Targets(service)))
            {
                Platforms = [.. PlatformImages.PlatformsOf(state, name.Repository, name.Digest)],
            };
        if (FindMade(reference, service.Platform) is not null)
            return null;
        var platform = service.Platform.Length > 0 ? $" for platform {service.Platform}" : "";
        return new("", [])
        {
            Error = $"the cluster's registry has no image {reference}{platform}; `orc registry images` lists them",
        };
    }

    /// <summary>Finds the image that a user loaded, committed or tagged with this name on a node.</summary>
    /// <returns>The image, and a warning if another node has another image of this name.</returns>
    public (FoundImage Found, string? Warning)? FindMade(ImageReference reference, string platform)
    {
        if (reference.Digest is not null || ImageNames.FindMade(nodes, reference.ToString(), platform) is not { } found)
            return null;
        return (found, found.OtherNodeId is not { } other ? null
            : $"exists in two versions: that of node {HostnameOf(found.NodeId)} is used, and node {HostnameOf(other)} "
                + "has an older one");
    }

    /// <summary>Returns whether the name belongs to the cluster's own registry, or to a preview.</summary>
    public bool IsOfCluster(ImageReference reference) => RegistryNames.Find(state, reference.ToString()) is not null
        || PreviewNames.StackOfImage(reference.ToString()) is not null;

    /// <summary>Returns when a node gave this name to the image.</summary>
    public static long MadeMsOf(FoundImage made, ImageReference reference) =>
        made.Image.Names.First(name => name.Name == reference.ToString()).MadeMs;

    /// <summary>Returns whether a service has got an image with this name from a registry since a time.</summary>
    public bool WasPulledSince(string image, long sinceMs) => state.Services.Values.Any(service =>
        service.Spec.Container is { ImageDigest.Length: > 0 } container && container.Image == image
        && service.Rollout is { RolledBack: 0, IsRestart: false } rollout && rollout.StartedMs > sinceMs
        && !MadeImages.Has(state, container.ImageDigest) && !nodes.Values.SelectMany(node => node.Images)
            .Any(copy => copy.Digest == container.ImageDigest && copy.Names.Any(name => name.MadeMs > 0)));

    /// <summary>Finds a copy of the image on any node, also one that the node pulled from a registry.</summary>
    public FoundImage? FindCopy(ImageReference reference, string platform) =>
        ImageNames.FindCopy(nodes, reference.Digest?.ToString(), reference.ToString(), platform);

    /// <summary>Describes an image of a node. It can run on the platforms for which some node has it.</summary>
    public ImageAnswer AnswerWith(FoundImage found, ServiceSpec service, string? warning) => new ImageAnswer(
        found.Image.Digest, ImageConfig.VolumesBeside(found.Image.Volumes, UnnamedVolumes.Targets(service)))
    {
        Warning = warning,
        Platforms = MadeImages.PlatformsOf(state, nodes, found.Image.Digest),
    };

    /// <summary>Finds the image that nodes have built for the service.</summary>
    /// <param name="known">A stored service with the same name of its image, or null.</param>
    public ImageAnswer FindBuilt(ServiceSpec service, ServiceSpec? known)
    {
        var digest = service.Container.ImageDigest;
        if (ImageNames.FindCopy(nodes, digest, "", "") is not { } found || !ImageNames.HasAll(nodes, digest))
            return new ImageAnswer("", [])
            {
                Error = $"no connected node has the image {service.Container.Image} with {digest}, which was just "
                    + "built; is the machine that built it a worker of this cluster?",
            };
        var answer = AnswerWith(found, service, warning: null);
        return known is not null && MadeImages.StandsFor(state, known, service, found.Image)
            ? answer with { Digest = known.Container.ImageDigest, Platforms = known.ImagePlatforms } : answer;
    }

    /// <summary>Tells whether a node has the image that a service uses.</summary>
    public bool HasCopy(ServiceSpec service) =>
        ImageNames.FindCopy(nodes, service.Container.ImageDigest, "", "") is not null;

    /// <summary>
    /// Returns the part of a warning that follows the image's name. It says that the image comes from a node, and why
    /// the registry was not used.
    /// </summary>
    /// <param name="copy">The image.</param>
    /// <param name="reason">The reason why the registry was not used.</param>
    public string ReasonFor(FoundImage copy, string reason) =>
        $"could not be looked up in its registry, so the version that node {HostnameOf(copy.NodeId)} has is used: "
        + $"{reason}";

    private bool IsBuiltAfter(RegistryName name, ImageReference reference, ServiceSpec service) =>
        FindMade(reference, service.Platform) is var (made, _) && made.Image.IsMade
        && MadeMsOf(made, reference) > RegistryNames.FindPushMs(state, name);

    private string HostnameOf(string nodeId) => state.Nodes.GetValueOrDefault(nodeId)?.Hostname ?? nodeId;
}
