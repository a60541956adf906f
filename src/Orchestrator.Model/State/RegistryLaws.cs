namespace Orchestrator.Model.State;

/// <summary>Finds violated invariants in the records of the cluster's registry, which only a bug in a server can
/// cause.</summary>
internal static class RegistryLaws
{
    /// <param name="after">The state that the change leads to.</param>
    /// <param name="changed">The changed manifests, including those whose tags have changed.</param>
    public static IEnumerable<BrokenLaw> Broken(Draft after, IEnumerable<(string Repository, string Digest)> changed) =>
        from change in changed
        let repository = after.Registry.Repositories.GetValueOrDefault(change.Repository)
        where repository is not null
        from law in repository.Manifests.GetValueOrDefault(change.Digest) is { } manifest
            ? Present(after, repository, manifest) : Absent(repository, change.Digest)
        select law;

    private static IEnumerable<BrokenLaw> Absent(Repository repository, string digest)
    {
        foreach (var tag in repository.Tagging.Of(digest))
            yield return new("a tag has its manifest", $"{repository.Name}:{tag}: no manifest {digest}");
        foreach (var index in repository.Containing.Of(digest))
            yield return new("an index has its manifests", $"{repository.Name}@{index}: no manifest {digest}");
    }

    private static IEnumerable<BrokenLaw> Present(Draft after, Repository repository, RegistryManifest manifest)
    {
        var name = $"{repository.Name}@{manifest.Digest}";
        foreach (var missing in ManifestKinds.MissingIn(repository, manifest))
            yield return new("an index has its manifests", $"{name}: no manifest {missing}");
        if (repository.IsNeeded(manifest) != (manifest.UnneededMs == 0))
            yield return new("a needed manifest stays", $"{name}: unneeded since {manifest.UnneededMs}");
        var nodes = manifest.NodeIds.Concat(manifest.AskedNodeIds).ToList();
        if (nodes.Distinct(StringComparer.Ordinal).Count() != nodes.Count)
            yield return new("a node has a manifest once", $"{name}: {string.Join(", ", nodes)}");
        if (nodes.Find(id => after.Node(id) is null) is { } gone)
            yield return new("a copy has its node", $"{name}: no node {gone}");
    }
}
