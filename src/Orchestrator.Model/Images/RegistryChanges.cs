using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Changes of manifests and tags in the cluster's registry.</summary>
internal static class RegistryChanges
{
    /// <summary>Applies an operation on the registry. Operations of an unknown kind are refused.</summary>
    public static Refusal? Apply(Draft draft, Operation operation)
    {
        Func<Refusal?>? apply = operation.KindCase switch
        {
            Operation.KindOneofCase.PutManifest => () => Put(draft, operation.PutManifest),
            Operation.KindOneofCase.RemoveTag => () => RemoveTag(draft, operation.RemoveTag),
            Operation.KindOneofCase.RemoveManifest => () => Remove(draft, operation.RemoveManifest),
            Operation.KindOneofCase.RemoveRepository => () => RemoveAll(draft, operation.RemoveRepository.Name),
            Operation.KindOneofCase.SetCopies => () => RegistryCopies.Set(draft, operation.SetCopies),
            Operation.KindOneofCase.ReportCopy => () => RegistryCopies.Report(draft, operation.ReportCopy),
            Operation.KindOneofCase.PutRegistryUser => () => RegistryUsers.Put(draft, operation.PutRegistryUser),
            Operation.KindOneofCase.RemoveRegistryUser =>
                () => RegistryUsers.Remove(draft, operation.RemoveRegistryUser.Name),
            _ => null,
        };
        return apply is null ? Refuse.Invalid("the change holds an operation of a kind that this server does not know")
            : draft.Level < FormatLevel.Second ? Refuse.Conflict(LevelErrors.TooEarly("the registry"))
            : apply();
    }

    private static Refusal? Put(Draft draft, PutManifest put)
    {
        if (RegistryRules.Error(put) is { } error)
            return Refuse.Invalid(error);
        if (put.Manifest.Repository == FileBlobs.Repository && draft.Level < FormatLevel.Third)
            return Refuse.Conflict(LevelErrors.TooEarly("sending files"));
        if (put.Manifest.Repository == MadeImages.Repository && draft.Level < FormatLevel.Third)
            return Refuse.Conflict(LevelErrors.TooEarly("a spare copy of a built image"));
        if (draft.Node(put.NodeId) is null)
            return Refuse.NotFound($"node {put.NodeId}: there is no such node, so it cannot have an image");
        var repository = RepositoryOf(draft, put.Manifest.Repository);
        var name = $"{put.Manifest.Repository}@{put.Manifest.Digest}";
        if (ManifestKinds.MissingIn(repository, put.Manifest).FirstOrDefault() is { } missing)
            return Refuse.NotFound($"manifest {name}: the repository does not have {missing}, which it contains");
        if (WhyFull(draft.Registry, repository, put) is { } full)
            return Refuse.Exhausted($"manifest {name}: {full}");
        var known = repository.Manifests.GetValueOrDefault(put.Manifest.Digest);
        var next = Pushed(draft, known ?? put.Manifest, put.NodeId);
        var replaced = put.Tags.Select(t => repository.Tags.GetValueOrDefault(t)?.Digest).OfType<string>().ToList();
        repository = put.Tags.Aggregate(repository.Put(next), (all, tag) => all.Put(TagOf(draft, next, tag)));
        draft.Put(draft.Registry.Follow(known, next).Put(repository));
        Judge(draft, repository.Name, [next.Digest, .. replaced, .. RelatedTo(repository, next)]);
        return null;
    }

    private static string? WhyFull(RegistryRecords registry, Repository repository, PutManifest put)
    {
        const string way = "which is the limit; remove images that nobody needs (`orc registry rm`)";
        if (!repository.Manifests.ContainsKey(put.Manifest.Digest) && registry.Manifests >= RegistryRules.ManifestsMost)
            return $"the cluster's registry has {RegistryRules.ManifestsMost} manifests, {way}";
        var tags = put.Tags.Distinct(StringComparer.Ordinal).Count(tag => !repository.Tags.ContainsKey(tag));
        if (tags > 0 && repository.Tags.Count + tags > RegistryRules.TagsOfRepositoryMost)
            return $"the repository has {RegistryRules.TagsOfRepositoryMost} tags, {way}";
        return tags > 0 && registry.Tags + tags > RegistryRules.TagsMost
            ? $"the cluster's registry has {RegistryRules.TagsMost} tags, {way}" : null;
    }

    private static RegistryManifest Pushed(Draft draft, RegistryManifest manifest, string nodeId)
    {
        var next = manifest.Clone();
        if (draft.Registry.Find(manifest.Repository, manifest.Digest) is null)
        {
            next.NodeIds.Clear();
            next.AskedNodeIds.Clear();
            next.Asked.Clear();
            next.Failed.Clear();
            next.UnneededMs = 0;
        }
        next.PushedMs = draft.NowMs;
        RegistryCopies.Confirm(next, nodeId);
        return next;
    }

    // Returns the tag with the current time as that of its last change. If the tag names this manifest already, nothing
    // changes, so it keeps the earlier time.
    private static RegistryTag TagOf(Draft draft, RegistryManifest manifest, string name) =>
        RepositoryOf(draft, manifest.Repository).Tags.GetValueOrDefault(name) is { } known
        && known.Digest == manifest.Digest ? known : new()
        {
            Repository = manifest.Repository,
            Name = name,
            Digest = manifest.Digest,
            ChangedMs = draft.NowMs,
        };

    private static Refusal? RemoveTag(Draft draft, RemoveTag remove)
    {
        var repository = RepositoryOf(draft, remove.Repository);
        // A tag that somebody has pushed again after the leader's decision is no longer old.
        if (remove.ChangedMs != 0 && repository.Tags.GetValueOrDefault(remove.Name)?.ChangedMs != remove.ChangedMs)
            return null;
        if (repository.Tags.GetValueOrDefault(remove.Name) is not { } tag)
            return Refuse.NotFound(
                $"image {remove.Repository}:{remove.Name}: there is no such tag in the cluster's registry");
        draft.Put(draft.Registry.Put(repository.Remove(tag)));
        Judge(draft, repository.Name, [tag.Digest]);
        return null;
    }

    private static Refusal? Remove(Draft draft, RemoveManifest remove)
    {
        var repository = RepositoryOf(draft, remove.Repository);
        var manifest = repository.Manifests.GetValueOrDefault(remove.Digest);
        // The leader removes manifests that nothing has needed for a while. If somebody has pushed, tagged or used this
        // one after the leader's decision, it stays.
        if (remove.UnneededMs != 0 && (manifest?.UnneededMs != remove.UnneededMs
            || NamedImages.AreIn(draft.Services, remove.Digest)
            || draft.Secrets.Find(FileBlobs.VersionIn(manifest)) is not null))
            return null;
        var name = $"{remove.Repository}@{remove.Digest}";
        if (manifest is null)
            return Refuse.NotFound($"image {name}: there is no such manifest in the cluster's registry");
        if (repository.Containing.Of(remove.Digest) is [var index, ..])
            return Refuse.Conflict($"image {name}: index {index} needs it; remove that first");
        var rest = repository.Remove(manifest);
        draft.Put(draft.Registry.Follow(manifest, null).Put(rest));
        Judge(draft, rest.Name, [manifest.Digest, .. RelatedTo(rest, manifest)]);
        return null;
    }

    private static Refusal? RemoveAll(Draft draft, string name)
    {
        if (!draft.Registry.Repositories.TryGetValue(name, out var repository))
            return Refuse.NotFound($"repository {name}: there is none of this name in the cluster's registry");
        var registry = repository.Manifests.Values.Aggregate(draft.Registry, (all, m) => all.Follow(m, null));
        draft.Put(registry.Put(new Repository(name)));
        return null;
    }

    /// <summary>Returns the manifests that are kept because of the given one. These are the parts of an image index,
    /// and attached manifests such as signatures.</summary>
    private static IEnumerable<string> RelatedTo(Repository repository, RegistryManifest manifest) =>
        ManifestKinds.ContainedIn(manifest).Concat(repository.Attached.Of(manifest.Digest));

    /// <summary>Records since when each manifest is not needed, because the leader removes manifests that nothing has
    /// needed for a while. The repository gets the revision of the change.</summary>
    private static void Judge(Draft draft, string name, IReadOnlyList<string> digests)
    {
        var repository = RepositoryOf(draft, name).At(draft.Revision);
        foreach (var digest in digests.Distinct(StringComparer.Ordinal))
        {
            if (repository.Manifests.GetValueOrDefault(digest) is not { } manifest
                || repository.IsNeeded(manifest) == (manifest.UnneededMs == 0))
                continue;
            var next = manifest.Clone();
            next.UnneededMs = repository.IsNeeded(manifest) ? 0 : Math.Max(1, draft.NowMs);
            repository = repository.Put(next);
        }
        draft.Put(draft.Registry.Put(repository), name, digests);
    }

    private static Repository RepositoryOf(Draft draft, string name) =>
        draft.Registry.Repositories.GetValueOrDefault(name) ?? new Repository(name);
}
