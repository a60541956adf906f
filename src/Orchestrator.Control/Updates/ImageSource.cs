using System.Net;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Policies;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Updates;
using Orchestrator.Oci;

namespace Orchestrator.Control.Updates;

/// <summary>The place from which a service has its image: the cluster's registry, an outside one, or a node.</summary>
internal sealed class ImageSource(
    ClusterState state, Service service, IReadOnlyDictionary<string, SharingNode> nodes, ImageLookups lookups)
{
    private readonly ContainerSpec _container = service.Spec.Container;
    private readonly ImageReference? _named =
        ImageReference.TryParse(service.Spec.Container.Image, out var named, out _) ? named : null;

    public Service Service => service;

    /// <summary>True if a node has made the image. A stranger may own the same name in a registry.</summary>
    public bool IsLocal => _named is null || _container.ImageDigest.Length == 0 || _container.PullPolicy == "never"
        || (Own is not { Digest.Length: > 0 } && (MadeImages.Has(state, _container.ImageDigest)
            || nodes.Values.Any(node => node.Images.Any(IsMade))));

    public bool IsPinned => _named?.Digest is not null;

    public bool HasTag => _named?.Tag is not null;

    private ImageReference Tagged => _named!.WithTag(_named.Tag ?? "latest");

    private RegistryName? Own => RegistryNames.Find(state, Tagged.ToString());

    /// <summary>Returns whether <see cref="FindDigestAsync"/> would send a request.</summary>
    public bool MustAsk(TimeSpan age) => Own is null && !lookups.KnowsDigest(Tagged, age);

    public Task<Found<string>> FindDigestAsync(TimeSpan age) => Own is not { } own
        ? lookups.FindDigestAsync(Tagged, age)
        : Task.FromResult(own.Digest.Length > 0 ? new Found<string>(own.Digest)
            : new Found<string>(null, $"the cluster's registry has no image {Tagged}"));

    public async Task<Found<IReadOnlyList<string>>> FindNewerTagsAsync()
    {
        if (VersionTag.Parse(Tagged.Tag!) is not { } version)
            return new Found<IReadOnlyList<string>>([]);
        if (Own is { } own)
            return new Found<IReadOnlyList<string>>(version.FindNewer(
                state.Registry.Repositories.GetValueOrDefault(own.Repository)?.Tags.Keys.Select(VersionTag.Parse)
                    .OfType<VersionTag>() ?? []));
        var found = await lookups.ListVersionsAsync(Tagged);
        return new Found<IReadOnlyList<string>>(version.FindNewer(found.Value ?? []), found.Problem);
    }

    public Task<Found<NewImage>> ReadAsync(string digest, TimeSpan age)
    {
        var wanted = NewImage.WantedBy(state, service.Spec);
        return Own is { } own ? Task.FromResult(ReadOwn(own with { Digest = digest }, wanted))
            : lookups.ReadAsync(Tagged.WithDigest(Oci.Digest.Parse(digest)), service.Spec, wanted, age);
    }

    /// <summary>Returns the permit that the stack lacks to use the image, or null. What the cluster's owner has applied
    /// needs none.</summary>
    public string? FindMissingPermit() => FindDenial(confinement => confinement.CheckImageOf(service.Spec));

    /// <summary>Returns a permit that an apply of the new digest would lack, or null.</summary>
    public string? FindMissingPermit(NewImage next) => FindDenial(confinement => CheckPermits(confinement, next));

    /// <exception cref="RpcException">The stack lacks a permit.</exception>
    public void CheckPermits(Confinement confinement, NewImage next)
    {
        foreach (var member in UpdatePlan.StepsOf(UpdatePlan.ServicesOf(state, service.Stack), service).Append(service))
            confinement.Demand(() => StackNeeds.OfVersion(state, member));
        confinement.CheckImageOf(service.Spec.WithDigest(next.Digest, next.Platforms));
    }

    private bool IsMade(NodeImage image) => image.IsMade && image.Digest == _container.ImageDigest;

    private string? FindDenial(Action<Confinement> check)
    {
        if (service.Rollout?.Confined != true)
            return null;
        try
        {
            var nobody = new Caller(null, "", false, new IPEndPoint(IPAddress.None, 0)) { Stack = service.Stack };
            check(new Confinement(nobody, state, nodes));
            return null;
        }
        catch (RpcException e)
        {
            return e.Status.Detail.Split('\n')[0];
        }
    }

    private Found<NewImage> ReadOwn(RegistryName name, IReadOnlyList<string> wanted)
    {
        if (PlatformImages.Find(state, name, service.Spec.Platform) is not { } image)
            return new Found<NewImage>(null, $"the new digest of {Tagged} is no image for this service's platform");
        var running = name with { Digest = _container.ImageDigest };
        var parts = wanted.Select(platform => (Before: PlatformImages.Find(state, running, platform)?.Digest,
            After: PlatformImages.Find(state, name, platform)?.Digest)).Where(part => part != (null, null)).ToList();
        return new Found<NewImage>(new NewImage(
            name.Digest, [.. PlatformImages.PlatformsOf(state, name.Repository, name.Digest)],
            [.. ImageConfig.VolumesBeside(image.Volumes, UnnamedVolumes.Targets(service.Spec))],
            parts.Count > 0 && parts.TrueForAll(part => part.Before == part.After)));
    }
}
