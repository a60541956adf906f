using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Updates;

/// <summary>The facts about a new digest that decide whether a service can get it.</summary>
/// <param name="Volumes">The paths that the image declares as volumes, and at which the service has no mount.</param>
/// <param name="IsSame">True if it differs from the running one only in platforms that no node has.</param>
public sealed record NewImage(
    string Digest, IReadOnlyList<string> Platforms, IReadOnlyList<string> Volumes, bool IsSame)
{
    /// <summary>Returns the platforms of the image that the service's nodes would pull.</summary>
    public static IReadOnlyList<string> WantedBy(ClusterState state, ServiceSpec spec)
    {
        if (spec.Platform.Length > 0)
            return [spec.Platform];
        return SpecPlatforms.Of(state.Nodes.Values) is [_, ..] present ? present : SpecPlatforms.OfWorkers;
    }

    /// <summary>Returns why a user must apply this image, who then sees the warnings about it. Otherwise null.
    /// </summary>
    public string? FindObstacle(ClusterState state, Service service)
    {
        var next = service.Spec.WithDigest(Digest, Platforms);
        if (state.Nodes.Values.FirstOrDefault(node =>
            NodeRules.Suits(service.Spec, node, state.Cluster) && !SpecPlatforms.RunsImage(next, node)) is { } lost)
            return $"the new image is not for {SpecPlatforms.Of(lost)}; apply the file once without x-orc-update";
        UnnamedVolumes.Resolve(next, Volumes);
        var (before, after) = (service.Spec.Container.UnnamedVolumes, next.Container.UnnamedVolumes);
        return before.Except(after).Concat(after.Except(before)).FirstOrDefault() is not { } path ? null
            : $"only one of the two images stores data in {ShortText.Line(path, 100)}; mount a volume there, or apply "
                + "the file once without x-orc-update";
    }

    public Operation Update(ClusterState state, Service service, UpdateImage details) => new Operation
    {
        UpdateImage = new UpdateImage(details)
        {
            ServiceId = service.Id, SpecRevision = service.SpecRevision, Digest = Digest,
            StackRevision = state.Stacks.GetValueOrDefault(service.Stack)?.Revision ?? 0,
            Platforms = { SpecPlatforms.Normalize(Platforms) },
        },
    };
}
