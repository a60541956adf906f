using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Oci;

namespace Orchestrator.Control.Policies;

/// <summary>Refuses what a caller who does not own the cluster may do only with a permit.</summary>
internal sealed class Confinement(Caller caller, ClusterState state, IReadOnlyDictionary<string, SharingNode>? nodes)
{
    private const int NeedsShown = 20;

    public bool IsOn => !caller.Rights.OwnsCluster;

    /// <summary>The permits that the stack gets with this apply.</summary>
    public IReadOnlyList<string> Given { get; init; } = [];

    public StackScope Scope => field ??=
        ImageScope.Create(state, caller.Stack, NodeImages, ImageReference.Complete, caller.Login, caller.Distrusts);

    // A source must be able to make its whole stack again, and a preview can lose the trust of its first apply.
    private bool KeepsNeeds => IsOn && caller.Login?.Run is null && !PreviewNames.IsPreview(caller.Stack);

    private IEnumerable<NodeImage> NodeImages => nodes?.Values.SelectMany(node => node.Images) ?? [];

    public Confinement Distrust(bool distrusts) => new Confinement(caller with { Distrusts = distrusts }, state, nodes);

    /// <summary>Returns a copy. Unknown fields of a confined caller are dropped, because a newer agent would obey
    /// them.</summary>
    public T Copy<T>(T message, MessageParser<T> parser)
        where T : IMessage<T> =>
            IsOn ? parser.WithDiscardUnknownFields(true).ParseFrom(message.ToByteString()) : message.Clone();

    public bool MayReadOnNodes(string path) => !IsOn || Allows(NodeNeeds.OfPath(path, isReadOnly: true));

    /// <summary>Returns the paths whose permits come only with this apply, although nodes have their files already.
    /// </summary>
    public HashSet<string> FindSharedPaths(StackSpec spec) =>
    [
        .. OwnPaths.Find(state, caller.Login, spec).Select(permit => permit.Split(':', 2)[1])
            .Where(state.Volumes.ContainsKey),
    ];

    /// <summary>Checks a spec before anything is looked up for it, because the answers would tell about other stacks.
    /// Paths whose files the client offers, or the stack keeps, are left to <see cref="Check"/>.</summary>
    public void CheckEarly(StackSpec spec, ProjectOffer? offer) => Demand(() =>
        (KeepsNeeds ? StandingOf(spec).FindNew() : NeedsOf(spec))
        .Where(need => need.Kind != "read-path" || (offer?.Paths.Any(path => path.Path == need.Value) != true
            && !spec.Services.SelectMany(SentMounts.Of).Any(files => files.Path == need.Value))));

    /// <summary>Nodes give an image the name that it has in the spec. So a caller may choose the digest only for a name
    /// that the stack may build.</summary>
    public void LimitDigests(StackSpec spec, IEnumerable<string> built)
    {
        foreach (var container in spec.Services.Select(s => s.Container).Where(c => IsOn && c is not null))
            if (built.Contains(container.ImageDigest))
                Demand(() => [Scope.NeedToBuild(ImageReference.Complete(container.Image))]);
            else
                container.ImageDigest = "";
    }

    public void Check(StackSpec spec) => Demand(() => KeepsNeeds ? StandingOf(spec).FindOpen() : NeedsOf(spec));

    /// <summary>Returns the names of the services that need no permit, because the apply leaves them alone.</summary>
    public HashSet<string> FindUntouched(StackSpec spec) => KeepsNeeds ? StandingOf(spec).FindUntouched() : [];

    /// <summary>Gives the read-only files of the project their private paths, whoever the caller is. So the stack needs
    /// no permit for them.</summary>
    /// <param name="mayRead">Returns whether the caller may mount this path of the nodes.</param>
    /// <param name="isOnNodes">Returns whether a node may have files of its own at this path.</param>
    public void MoveFiles(StackSpec spec, Func<string, bool> mayRead, Func<string, bool> isOnNodes)
    {
        PrivateFiles.KeepMoved(state, spec);
        PrivateFiles.Move(spec, mayRead, FindUntouched(spec));
        // A move replaces the replicas, so it waits for the next change of their service.
        PrivateFiles.Move(spec, isOnNodes, StandingOf(spec).FindUnchanged());
    }

    public void CheckImageOf(ServiceSpec spec) => Demand(() => [OfImage(spec)]);

    /// <summary>Checks one service. It may keep the needs of <paramref name="present"/>, which was accepted.</summary>
    public void CheckService(ServiceSpec spec, ServiceSpec? present = null) => Demand(() =>
        NeedsOf(Alone(spec)).Except(present is null ? [] : NeedsOf(Alone(present)))
            .Where(need => need.Kind != "url" || state.Stacks.GetValueOrDefault(caller.Stack) is not { } stack
                || !StackNeeds.IsOwnAuthHost(stack.Spec, need.Value)));

    /// <summary>Checks a request for more containers of a service as it is. If a deployer has applied the service, its
    /// permits must still hold. What the cluster's owner has applied needs none.</summary>
    public void CheckStart(string serviceId) => Demand(() =>
        state.Services.GetValueOrDefault(serviceId) is { Rollout.Confined: true } service
            ? StackNeeds.OfVersion(state, service) : []);

    /// <summary>A shell has the powers of its container, also if the cluster's owner has applied that.</summary>
    public void CheckShell(Replica replica) => Demand(() =>
        new StackNeeds(state, new StackSpec { Name = replica.Stack }).OfEntering(replica.Spec)
        .Select(need => need with { Field = $"access to service {replica.Service}, which has {need.Field}," }));

    /// <summary>Checks the name of an image that is built or read on a node.</summary>
    /// <returns>A name that the node cannot take for the beginning of a digest.</returns>
    public string CheckImage(string name)
    {
        if (!IsOn)
            return name;
        if (Oci.Digest.TryParse(name, out _))
            return HasOwnName(name) ? name : throw Refusals.Denied("permission denied: name the image with --tag");
        if (!ImageReference.TryParse(name, out var image, out var error) || image.Digest is not null)
            throw Refusals.Invalid(error ?? $"image {name}: expected a name without a digest");
        Demand(() => [Scope.NeedToBuild(image.ToString())]);
        return image.ToString();
    }

    /// <summary>Returns whether the caller may put an image into an index.</summary>
    public bool MayJoin(string digest) => !IsOn || HasOwnName(digest);

    /// <exception cref="Grpc.Core.RpcException">The stack lacks a permit.</exception>
    public void Demand(Func<IEnumerable<Need?>> needs)
    {
        if (IsOn && needs().OfType<Need>().Where(n => !Allows(n)).Distinct().Take(NeedsShown).ToList() is [_, ..] lacks)
            throw Refusals.Denied(Explain(lacks));
    }

    /// <summary>Returns all permits that a spec and the names of its built images lack.</summary>
    public IEnumerable<Need> FindLacking(StackSpec spec, IEnumerable<string> built) => NeedsOf(spec)
        .Concat(built.Select(image => Scope.NeedToBuild(ImageReference.Complete(image))).OfType<Need>())
        .Where(need => !Allows(need));

    // The log of a run hides the values of variables, so a command with a permit in it may be of no use there.
    private string Explain(List<Need> lacks) =>
        GitRuns.FindRun(state, caller.Login) is { } run && RunNeeds.FindOpen(state, run) is [_, ..] open
            ? RunNeeds.Explain(caller.Login!.Run.Source, open)
            : string.Join('\n', lacks.Select(need => need.Explain(caller.Stack)));

    public bool Allows(Need need) =>
        Permits.Allow(PreviewPermits.Of(state, caller.Stack, caller.Login, caller.Distrusts).Concat(Given), need);

    private StandingNeeds StandingOf(StackSpec spec) => new StandingNeeds(state, spec, each => FindLacking(each, []));

    private StackSpec Alone(ServiceSpec service) => new() { Name = caller.Stack, Services = { service } };

    private IEnumerable<Need> NeedsOf(StackSpec spec) => new StackNeeds(state, spec).Find()
        .Concat(spec.Services.Where(service => service.Container is not null).Select(OfImage).OfType<Need>())
        .Where(IsNotGivenWith(spec));

    private Func<Need, bool> IsNotGivenWith(StackSpec spec)
    {
        var given = OwnPaths.Find(state, caller.Login, spec);
        return need => !Permits.Allow(given, need);
    }

    private Need? OfImage(ServiceSpec service)
    {
        var (field, container) = ($"service {service.Name}: image", service.Container);
        return Scope.NeedToUse(field, ImageReference.Complete(container.Image), container.PullPolicy == "never")
            ?? new[] { container.ImageDigest, container.Image.Split('@')[^1] }.Where(IsForeign)
                .Select(digest => new Need(field, "image", digest)).FirstOrDefault();
    }

    // Nodes find an image by its digest, whatever name the spec gives it.
    private bool IsForeign(string digest) =>
        digest.StartsWith("sha", StringComparison.Ordinal) && ImagesWith(digest).Any()
        && !NamesOf(digest).Concat(state.Services.Values.SelectMany(NamedImages.ContainersOf)
                .Where(user => user.ImageDigest == digest).Select(user => ImageReference.Complete(user.Image)))
            .Select(name => Scope.NeedToUse("", name) is null)
            .DefaultIfEmpty(!ImagesWith(digest).Any(image => image.IsMade)).Contains(true)
        && state.Histories.GetValueOrDefault(caller.Stack)?.Applies
            .Any(apply => apply.Spec.Services.Any(service => service.Container.ImageDigest == digest)) != true;

    private bool HasOwnName(string digest) => NamesOf(digest).Any(name => Scope.NeedToBuild(name) is null);

    private IEnumerable<string> NamesOf(string digest) =>
        ImagesWith(digest).SelectMany(image => image.Names).Select(name => name.Name);

    private IEnumerable<NodeImage> ImagesWith(string digest) =>
        NodeImages.Where(image => image.Digest == digest || image.ManifestDigest == digest);
}
