using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Images;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Images;

/// <summary>
/// Adds the digest of its image to every service of a spec, so that all replicas run the same image, even if its tag
/// changes.
/// </summary>
internal sealed class ImageResolver(RegistryClient registry)
{
    private static readonly TimeSpan s_reportPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PushLookupLimit = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The time to wait for a registry if an earlier digest of the image is known. After that, the earlier digest is
    /// used.
    /// </summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns the images of the connected nodes by node id, or null if this server is not the leader.
    /// </summary>
    public Func<IReadOnlyDictionary<string, SharingNode>?> Nodes { get; init; } = () => null;

    public FetchedDocuments Fetched { get; } = new FetchedDocuments();

    /// <summary>
    /// Adds the digests of the images to <paramref name="spec"/>, their platforms, and the volumes that they declare.
    /// Returns notes, and a risk for each tag that could not be looked up.
    /// </summary>
    /// <param name="spec">The spec of a stack.</param>
    /// <param name="state">The cluster's state. It has the digests of images that are in use already.</param>
    /// <param name="cancellation">Stops waiting for registries.</param>
    /// <param name="isRun">True for a single run of a command, which keeps no volumes.</param>
    /// <param name="hints">The facts about the images that are not in the spec; null for none.</param>
    /// <exception cref="Grpc.Core.RpcException">An image is not available. The message has the service, the image and
    /// the registry's answer.</exception>
    public async Task<IReadOnlyList<ChangeFinding>> ResolveAsync(
        StackSpec spec, ClusterState state, CancellationToken cancellation, bool isRun = false,
        ImageHints? hints = null)
    {
        // Registries are not asked for images with the pull policy "never", because each node uses the image that it
        // has under this name.
        var pulled = spec.Services.Where(s => s.Container.PullPolicy != "never").ToList();
        var questions = new ImageQuestions(registry, Fetched, SpecPlatforms.Of(state.Nodes.Values), cancellation);
        var nodes = new ImagesOfNodes(Nodes() ?? new Dictionary<string, SharingNode>(), state);
        hints ??= ImageHints.None;
        Task<ImageAnswer> FindAsync(ServiceSpec service, Service? holder) =>
            AnswerAsync(service, Known(state, spec.Name, service), holder, nodes, questions, hints, cancellation);
        async Task<ImageAnswer> AvoidRejectedAsync(ServiceSpec service)
        {
            var answer = await FindAsync(service, UpdateRecords.FindHolder(state, spec, service));
            if (hints.Built.Contains(answer.Digest)
                || UpdateRecords.FindSubstitute(state, spec.Name, service, answer.Digest) is not { } holder)
                return answer;
            return await FindAsync(service, holder) with
            {
                Warning = "keeps its digest, because the new one was rolled back; `orc image update --retry "
                    + $"{holder.Id}` tries it again",
            };
        }
        var answers = await Task.WhenAll(pulled.Select(s => isRun ? FindAsync(s, null) : AvoidRejectedAsync(s)));
        var warnings = new List<string>();
        foreach (var (service, answer) in pulled.Zip(answers).Where(a => a.Second.Error is null))
        {
            service.Container.ImageDigest = answer.Digest;
            RecordedPlatforms.Resolve(state, spec.Name, service, answer.Platforms);
            if (!isRun)
                warnings.AddRange(UnnamedVolumes.Resolve(service, answer.Volumes));
            if (answer.Warning is not null && (isRun || !answer.MayBeStale))
                warnings.Add($"service {service.Name}: image {service.Container.Image} {answer.Warning}");
            if (!isRun && UpdateRecords.FindHolder(state, spec, service) is { UpdateRecord.BehindSinceMs: > 0 } behind
                && behind.Name == service.Name && behind.UpdateRecord.Newest != answer.Digest)
                warnings.Add($"service {service.Name}: x-orc-update keeps the running digest, although the tag has a "
                    + $"new one; `orc image outdated {spec.Name}` tells why");
        }
        if (!isRun)
            RecordedPlatforms.Link(state, spec);
        // This step comes last, because the volumes of a service are known only after its image was read.
        if (!isRun)
            warnings.AddRange(OverlapWarnings.Resolve(spec));
        var errors = pulled.Zip(answers).Where(a => a.Second.Error is not null)
            .Select(a => $"service {a.First.Name}: {a.Second.Error}").ToList();
        var stale = pulled.Zip(answers).Where(a => a.Second.MayBeStale && !isRun)
            .Select(a => DescribeStale(spec.Name, a.First, a.Second));
        return errors.Count == 0 ? [.. ChangeFinding.NotesOf(FindingKind.Images, warnings), .. stale]
            : throw Refusals.Precondition(string.Join("\n", errors));
    }

    private static ChangeFinding DescribeStale(string stack, ServiceSpec service, ImageAnswer answer) =>
        new ChangeFinding(
            FindingKind.StaleImage, service.Container.Image,
            $"service {service.Name}: image {service.Container.Image} {answer.Warning}",
            "apply again when the registry answers")
        {
            Stack = stack,
            Service = service.Name,
        }.Identify(answer.Digest);

    /// <summary>Returns the hints with which an apply follows no tag that nobody has pulled.</summary>
    public ImageHints KeepDigests(StackSpec spec, ClusterState state, ImageHints hints)
    {
        var (held, kept) = (hints.Held.ToDictionary(), hints.Kept.ToDictionary());
        foreach (var service in spec.Services.Where(each => !hints.FromRegistry.Contains(each.Name)))
        {
            var stamp = FindMadeStamp(service);
            if (PulledImages.Find(state, spec.Name, service.Container.Image) is { } pulled && pulled.MadeStamp == stamp)
                held.TryAdd(GitRuns.KeyOf(service), pulled.Digest);
            else if (stamp == 0 && PulledImages.FindPresent(state, spec.Name, service) is { } present)
                Keep(service, present);
        }
        return hints with { Held = held, Kept = kept };

        // Another service may have other mounts, so the volumes of its image must be read again.
        void Keep(ServiceSpec service, ServiceSpec present)
        {
            if (held.TryAdd(GitRuns.KeyOf(service), present.Container.ImageDigest) && present.Name == service.Name)
                kept.TryAdd(service.Name, present);
        }
    }

    /// <summary>Tells when a node has last made an image with the service's name for it; 0 if none has.</summary>
    public long FindMadeStamp(ServiceSpec service)
    {
        var name = ImageReference.Complete(service.Container.Image);
        return ImageNames.FindMade(Nodes() ?? new Dictionary<string, SharingNode>(), name, service.Platform)
            ?.Image.Names.First(each => each.Name == name).MadeMs ?? 0;
    }

    /// <summary>Asks only the registries, and takes no earlier digest in place of their answers.</summary>
    public Task<ImageAnswer[]> PullAsync(IEnumerable<ServiceSpec> services, ClusterState state, CancellationToken stop)
    {
        var questions = new ImageQuestions(registry, Fetched, SpecPlatforms.Of(state.Nodes.Values), stop);
        var own = new ImagesOfNodes(new Dictionary<string, SharingNode>(), state);
        return Task.WhenAll(services.Select(async service =>
        {
            if (!ImageReference.TryParse(service.Container.Image, out var reference, out var error))
                return new ImageAnswer("", []) { Error = error };
            try
            {
                return own.FindInRegistry(reference, service) ?? await AskAsync(service, reference, null, questions);
            }
            catch (RegistryException e)
            {
                return new ImageAnswer("", []) { Error = e.Message };
            }
        }));
    }

    /// <summary>Returns the operations that give spare copies to the images which nodes have made.</summary>
    public IReadOnlyList<Operation> RecordMade(IEnumerable<ServiceSpec> services, ClusterState state) =>
        Nodes() is { } nodes
            ? MadeImages.Record(state, nodes, services.Select(s => s.Container), ImageReference.Complete) : [];

    /// <summary>Waits until nodes have reported images that have just been built. If they do not, the caller finds out
    /// that the images are missing.</summary>
    public async Task WaitForReportsAsync(IReadOnlyCollection<string> digests, CancellationToken cancellation)
    {
        var started = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(started) < Patience && Nodes() is { } nodes
            && digests.Any(digest => !ImageNames.HasAll(nodes, digest)))
            await Task.Delay(s_reportPause, cancellation);
    }

    private async Task<ImageAnswer> AnswerAsync(
        ServiceSpec service, ServiceSpec? known, Service? holder, ImagesOfNodes nodes, ImageQuestions questions,
        ImageHints hints, CancellationToken cancellation)
    {
        if (!ImageReference.TryParse(service.Container.Image, out var reference, out var error))
            return new ImageAnswer("", []) { Error = error };
        if (hints.Built.Contains(service.Container.ImageDigest))
            return FindRepaired(service, known, nodes, hints) ?? nodes.FindBuilt(service, known);
        var kept = hints.FromRegistry.Contains(service.Name) || hints.Unbuilt.Contains(service.Name)
            ? null : hints.Kept.GetValueOrDefault(service.Name);
        if (kept is not null && AnswerWithKept(service, kept, reference, nodes) is { } stored)
            return stored;
        // With x-orc-update, only the cluster chooses a new digest, so that an apply cannot bypass the minimum age.
        var held = (holder?.Spec ?? kept)?.Container.ImageDigest
            ?? hints.Held.GetValueOrDefault(GitRuns.KeyOf(service), "");
        if (Oci.Digest.TryParse(held, out var running))
            reference = reference.WithDigest(running);
        if (nodes.FindInRegistry(reference, service) is { } registered)
            return registered;
        // If a user gave this name to an image on a node, that image is used until a later one is pushed.
        if (!hints.FromRegistry.Contains(service.Name) && nodes.FindMade(reference, service.Platform) is { } made
            && !await IsPushedLaterAsync(service, reference, made.Found, nodes, questions, cancellation))
            return nodes.AnswerWith(
                made.Found, service, known?.Container.ImageDigest == made.Found.Image.Digest ? null : made.Warning);
        if (hints.Unbuilt.Contains(service.Name))
            return new ImageAnswer("", []);
        var copy = nodes.FindCopy(reference, service.Platform);
        ImageAnswer AsFallback(ImageAnswer earlier) => earlier with { MayBeStale = reference.Digest is null };
        var patience = known is null && copy is null ? Timeout.InfiniteTimeSpan : Patience;
        try
        {
            return await AskAsync(service, reference, known, questions).WaitAsync(patience, cancellation);
        }
        catch (RegistryException e) when (known is not null && (!e.IsMissing || nodes.HasCopy(known)))
        {
            // A registry that lacks the tag has no newer image for it.
            var earlier = KeepKnownDigest(service, known, e.Message);
            return e.IsMissing ? earlier : AsFallback(earlier);
        }
        catch (RegistryException e)
        {
            return copy is not null && e.IsTransient
                ? AsFallback(nodes.AnswerWith(copy, service, nodes.ReasonFor(copy, e.Message)))
                : new ImageAnswer("", []) { Error = e.Message };
        }
        catch (Grpc.Core.RpcException e) when (known is not null)
        {
            // The login cannot be read now, so the registry cannot be asked.
            return AsFallback(KeepKnownDigest(service, known, e.Status.Detail));
        }
        catch (TimeoutException)
        {
            var reason = registry.FindRateLimit(reference.Registry, Patience)?.Message
                ?? $"registry {reference.Registry} did not answer within {Patience.TotalSeconds:0.#} s";
            return AsFallback(known is not null ? KeepKnownDigest(service, known, reason)
                : nodes.AnswerWith(copy!, service, nodes.ReasonFor(copy!, reason)));
        }
    }

    // A registry does not tell the time of a push, so the time of the image's build stands for it. Nobody can push to
    // the official names of Docker Hub, which are also those of local builds.
    private static async Task<bool> IsPushedLaterAsync(
        ServiceSpec service, ImageReference reference, FoundImage made, ImagesOfNodes nodes, ImageQuestions questions,
        CancellationToken cancellation)
    {
        if (!reference.ShortName.Contains('/') || nodes.IsOfCluster(reference))
            return false;
        var madeMs = ImagesOfNodes.MadeMsOf(made, reference);
        async Task<bool> AskAsync() => await questions.DigestOf(reference) is var digest
            && digest.ToString() != made.Image.Digest
            && (await questions.ConfigOf(reference.WithDigest(digest), service.Platform)).Config.Created
                ?.ToUnixTimeMilliseconds() > madeMs;
        try
        {
            return await AskAsync().WaitAsync(PushLookupLimit, cancellation);
        }
        catch (Exception e) when (e is RegistryException or TimeoutException or Grpc.Core.RpcException)
        {
            // Many such names were never pushed. But a service that has left the build must not return to it.
            return nodes.WasPulledSince(service.Container.Image, madeMs);
        }
    }

    private static ImageAnswer? FindRepaired(
        ServiceSpec service, ServiceSpec? known, ImagesOfNodes nodes, ImageHints hints)
    {
        if (!hints.IsRepair || !hints.Held.TryGetValue(GitRuns.KeyOf(service), out var digest))
            return null;
        var earlier = service.WithDigest(digest, []);
        return nodes.FindBuilt(earlier, known) is { Error: null } answer ? answer : null;
    }

    /// <summary>Returns null if the image must be read again, because a removed mount may have hidden one of its
    /// volumes, and no node can tell.</summary>
    private static ImageAnswer? AnswerWithKept(
        ServiceSpec service, ServiceSpec kept, ImageReference reference, ImagesOfNodes nodes)
    {
        if (service.Job is not null
            || (kept.Job is null && !UnnamedVolumes.Targets(kept).Except(UnnamedVolumes.Targets(service)).Any()))
            return KeepKnownDigest(service, kept);
        if (!Oci.Digest.TryParse(kept.Container.ImageDigest, out var digest)
            || nodes.FindCopy(reference.WithDigest(digest), service.Platform) is not { } copy)
            return null;
        var answer = nodes.AnswerWith(copy, service, null);
        return answer with { Digest = kept.Container.ImageDigest, Platforms = kept.ImagePlatforms };
    }

    private static async Task<ImageAnswer> AskAsync(ServiceSpec service, ImageReference reference, ServiceSpec? known,
        ImageQuestions questions)
    {
        var digest = await questions.DigestOf(reference);
        var pinned = reference.WithDigest(digest);
        if (known is not null && known.Container.ImageDigest == digest.ToString() && HasSameVolumes(service, known))
            return KeepKnownDigest(service, known) with
            {
                Platforms = await questions.PlatformsOf(pinned, service.Platform, known.ImagePlatforms),
            };
        var image = await questions.ConfigOf(pinned, service.Platform);
        return new ImageAnswer(digest.ToString(), image.Config.VolumesBeside(UnnamedVolumes.Targets(service)))
        {
            Platforms = [.. image.Platforms.Select(platform => platform.ToString())],
        };
    }

    /// <summary>Returns the digest that the cluster already uses for the same image.</summary>
    /// <param name="service">The service.</param>
    /// <param name="known">A service with the same image.</param>
    /// <param name="reason">The reason why the registry could not confirm the digest, or null if it did.</param>
    private static ImageAnswer KeepKnownDigest(ServiceSpec service, ServiceSpec known, string? reason = null) =>
        new(known.Container.ImageDigest, known.Container.UnnamedVolumes.Except(UnnamedVolumes.Targets(service)))
        {
            Platforms = known.ImagePlatforms,
            Warning = reason is null ? null
                : $"is not updated and stays at {known.Container.ImageDigest}, because its newest version could not be "
                    + $"looked up: {reason}",
        };

    /// <summary>
    /// True if the service has the same unnamed volumes as the known one, so that the image need not be read again.
    /// Both must have the same mounts, because a mount hides a volume of the image. The known one must not be a job,
    /// because jobs have no unnamed volumes.
    /// </summary>
    private static bool HasSameVolumes(ServiceSpec service, ServiceSpec known) =>
        known.Job is null && known.Platform == service.Platform
        && UnnamedVolumes.Targets(known).ToHashSet(StringComparer.Ordinal).SetEquals(UnnamedVolumes.Targets(service));

    /// <summary>Returns the stored spec of the same service, or of another one with the same image, because it has the
    /// digest of that image. Returns null if there is none.</summary>
    private static ServiceSpec? Known(ClusterState state, string stack, ServiceSpec service) => state.Services.Values
        .Where(s => s.Spec.Container.Image == service.Container.Image && s.Spec.Container.ImageDigest.Length > 0)
        .OrderByDescending(s => s.Stack == stack && s.Spec.Name == service.Name).FirstOrDefault()?.Spec;
}
