using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>The manifests and tags of one repository in the cluster's registry.</summary>
public sealed class Repository
{
    internal Repository(string name) => Name = name;

    private Repository(Repository before)
    {
        (Name, Revision, Manifests, Tags) = (before.Name, before.Revision, before.Manifests, before.Tags);
        (Containing, Attached, Tagging) = (before.Containing, before.Attached, before.Tagging);
        Naming = before.Naming;
    }

    public string Name { get; }

    /// <summary>The revision of the last change of a manifest or tag.</summary>
    public ulong Revision { get; private init; }

    /// <summary>The manifests by digest.</summary>
    public ImmutableSortedDictionary<string, RegistryManifest> Manifests { get; private init; } =
        ClusterState.ById<RegistryManifest>();

    /// <summary>The tags by name.</summary>
    public ImmutableSortedDictionary<string, RegistryTag> Tags { get; private init; } =
        ClusterState.ById<RegistryTag>();

    /// <summary>The image indexes that contain each manifest.</summary>
    public NameSets Containing { get; private init; } = NameSets.None;

    /// <summary>The manifests that are attached to each manifest, such as signatures.</summary>
    public NameSets Attached { get; private init; } = NameSets.None;

    /// <summary>The tags that name each manifest.</summary>
    public NameSets Tagging { get; private init; } = NameSets.None;

    /// <summary>The manifests that name each manifest, config or layer.</summary>
    public NameSets Naming { get; private init; } = NameSets.None;

    public bool IsEmpty => Manifests.IsEmpty;

    /// <summary>Returns whether something needs the manifest: a tag names it, an image index contains it, or the
    /// manifest to which it is attached exists.</summary>
    public bool IsNeeded(RegistryManifest manifest) =>
        !Tagging.Of(manifest.Digest).IsEmpty || !Containing.Of(manifest.Digest).IsEmpty
        || Manifests.ContainsKey(manifest.Subject);

    internal Repository At(ulong revision) => new(this) { Revision = revision };

    internal Repository Put(RegistryManifest manifest)
    {
        var manifests = Manifests.SetItem(manifest.Digest, manifest);
        return Manifests.ContainsKey(manifest.Digest) ? new(this) { Manifests = manifests } : new(this)
        {
            Manifests = manifests,
            Containing = ManifestKinds.ContainedIn(manifest)
                .Aggregate(Containing, (all, digest) => all.Add(digest, manifest.Digest)),
            Attached = manifest.Subject.Length == 0 ? Attached : Attached.Add(manifest.Subject, manifest.Digest),
            Naming = manifest.References.Aggregate(Naming, (all, r) => all.Add(r.Digest, manifest.Digest)),
        };
    }

    /// <summary>Removes a manifest and its tags.</summary>
    internal Repository Remove(RegistryManifest manifest) => new(this)
    {
        Manifests = Manifests.Remove(manifest.Digest),
        Tags = Tags.RemoveRange(Tagging.Of(manifest.Digest)),
        Containing = ManifestKinds.ContainedIn(manifest)
            .Aggregate(Containing, (all, digest) => all.Remove(digest, manifest.Digest)),
        Attached = manifest.Subject.Length == 0 ? Attached : Attached.Remove(manifest.Subject, manifest.Digest),
        Naming = manifest.References.Aggregate(Naming, (all, r) => all.Remove(r.Digest, manifest.Digest)),
        Tagging = Tagging.Of(manifest.Digest).Aggregate(Tagging, (all, tag) => all.Remove(manifest.Digest, tag)),
    };

    internal Repository Put(RegistryTag tag)
    {
        var others = Tags.TryGetValue(tag.Name, out var known) ? Tagging.Remove(known.Digest, tag.Name) : Tagging;
        return new(this) { Tags = Tags.SetItem(tag.Name, tag), Tagging = others.Add(tag.Digest, tag.Name) };
    }

    internal Repository Remove(RegistryTag tag) =>
        new(this) { Tags = Tags.Remove(tag.Name), Tagging = Tagging.Remove(tag.Digest, tag.Name) };
}
