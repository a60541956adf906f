using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Relaying;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Control.ProjectFiles;

/// <summary>Gives the mounts of a stack the versions of the files that a client offers.</summary>
internal sealed class StackFiles(NodeRelay relay, Func<DataKey> key, TimeProvider time)
{
    /// <exception cref="Grpc.Core.RpcException">The nodes need files that the client cannot send.</exception>
    public async Task<ResolvedFiles> ResolveAsync(
        StackSpec spec, ProjectOffer? offer, ClusterState state, Func<string, bool> mayReadOnNodes,
        CancellationToken cancellation)
    {
        var resolved = new ResolvedFiles();
        var current = offer is null ? SentMounts.Current(state, spec.Name).ToList() : [];
        SentMounts.Set(spec, source => current.Find(mount => DataPaths.Of(mount) == source)?.Files);
        var (offered, versions) = (offer ?? new ProjectOffer(), new DirectoryVersions(state, spec.Name, key));
        Check(offered);
        var paths = PathsToAsk(spec, offered, state, mayReadOnNodes);
        var asked = offered.Paths.Where(path => paths.ContainsKey(path.Path)).ToList();
        var volumes = FoundHolders.NamesOf(state, spec).Where(name => !DataPaths.IsPath(name));
        var common = new ExaminePathsRequest { Paths = { paths }, Surveyed = { volumes.Take(FileLimits.PathsMost) } };
        var answers = await NodeFindings.AskAsync(
            relay, state, common, node => versions.QuestionsFor(node, asked), cancellation);
        if (offered.Paths.Count > 0)
            Resolve(spec, offered, state, answers, versions, resolved);
        resolved.Add(ExistingData.Of(state, spec, answers, paths.ContainsKey));
        resolved.OnlySent.UnionWith(asked.Select(path => path.Path).Where(path => answers.IsNowhere(state, path)));
        resolved.Holders = FoundHolders.Of(state, spec, answers);
        resolved.Warnings.AddRange(FleetingPaths.Warnings(state, spec, answers).Distinct(StringComparer.Ordinal));
        return resolved;
    }

    /// <summary>Adds the place and the key of a large archive to the content that an agent gets.</summary>
    public static SecretContent Complete(ClusterState state, SecretContent secret, DataKey key) =>
        new() { Version = secret.Version, Content = Open(state, secret.Version, key)!.ToByteString() };

    /// <summary>Returns the files of a version as an agent needs them, or null if they cannot be decrypted.</summary>
    public static StoredFiles? Open(ClusterState state, string version, DataKey key)
    {
        var files = key.OpenFiles(state.Secrets[version]);
        if (files is { Archive.IsEmpty: true } && FileBlobs.Find(state, version) is { } blob)
            (files.BlobDigest, files.BlobSize) = (blob.Digest, blob.Size);
        return files;
    }

    private static Dictionary<string, Delivery> PathsToAsk(
        StackSpec spec, ProjectOffer offer, ClusterState state, Func<string, bool> mayReadOnNodes) =>
        offer.Paths.Select(path => (path.Path, path.Delivery))
            .Concat(ExistingData.PathsOf(spec).Select(path => (Path: path, Delivery: Delivery.WritableDirectory)))
            .Concat(FoundHolders.NamesOf(state, spec).Where(DataPaths.IsPath)
                .Select(path => (Path: path, Delivery: Delivery.ReadOnlyDirectory)))
            .Where(path => mayReadOnNodes(path.Path))
            .DistinctBy(path => path.Path).Take(FileLimits.ExaminedMost).ToDictionary(StringComparer.Ordinal);

    private static void Check(ProjectOffer offer)
    {
        if (offer.Paths.Count > FileLimits.PathsMost)
            throw Refusals.Invalid(
                $"the stack mounts {offer.Paths.Count} paths of the project; at most {FileLimits.PathsMost} are sent");
        foreach (var path in offer.Paths)
            if (path.Path != DataPaths.Normalize(path.Path) || path.Path.Split('/').Contains("..")
                || !Enum.IsDefined(path.Delivery) || path.Sources.Any(source => !DataPaths.IsWithin(source, path.Path))
                || Math.Max(path.Archive.Length, path.EmptyArchive.Length) > FileLimits.SmallBytesMost
                || !IsWithinLimits(path)
                || (!path.Archive.IsEmpty && !path.Digest.Span.SequenceEqual(SHA256.HashData(path.Archive.Span))))
                throw Refusals.Invalid($"files of {path.Path}: the path, the sources or the archive is invalid");
    }

    private static bool IsWithinLimits(OfferedPath path) => path.SourceDigests.Count <= FileLimits.ExaminedMost
        && path.SourceDigests.All(p => p.Value.Length == SHA256.HashSizeInBytes && path.Sources.Contains(p.Key))
        && path.ContentDigests.Count <= FileLimits.ExaminedMost && path.ContentDigests.All(
            p => p.Value.Length == SHA256.HashSizeInBytes && (p.Key == path.Path || path.Sources.Contains(p.Key)))
        && (path.Listing?.CalculateSize() ?? 0) <= FileLimits.ListingBytesMost;

    private void Resolve(
        StackSpec spec, ProjectOffer offer, ClusterState state, NodeAnswers answers, DirectoryVersions versions,
        ResolvedFiles resolved)
    {
        foreach (var path in offer.Paths)
            versions.AcceptEmptied(path);
        string? OfferedVersion(OfferedPath path) =>
            versions.FindEqual(path, answers) ?? VersionOf(state, spec.Name, path);
        var decisions = offer.Paths.Select(path => (Path: path, Decision: new Sending(
            state, spec.Name, path, OfferedVersion(path), answers, versions.IsSameFile(path)).Decide())).ToList();
        if (decisions.Select(d => d.Decision.Error).OfType<string>().ToList() is [_, ..] errors)
            throw Refusals.Invalid(string.Join('\n', errors));
        SentMounts.Set(spec, source => decisions.Where(d => d.Path.Sources.Contains(source))
            .Select(d => versions.FilesOf(d.Path, source, d.Decision, OfferedVersion(d.Path), answers))
            .FirstOrDefault());
        decisions.ForEach(d => resolved.Add(d.Path, d.Decision));
        foreach (var (path, decision) in decisions)
            if (decision.Files is { } files && files.Version == VersionOf(state, spec.Name, path))
                Store(spec.Name, path, files, state, resolved);
    }

    private string? VersionOf(ClusterState state, string stack, OfferedPath path)
    {
        var version = path.Digest.IsEmpty ? null : key().VersionOfFiles(stack, path.Path, path.Digest.Span);
        if (version is null || state.Secrets.ContainsKey(version))
            return version;
        // Files from before a rotation of the data key keep their version, so that nothing restarts.
        return state.Secrets.Values.FirstOrDefault(known =>
            (known.Kind, known.Stack, known.Name) == (SecretKind.ProjectFiles, stack, path.Path)
            && key().OpenFiles(known) is { } files && files.Digest == path.Digest
            && (!files.Archive.IsEmpty || FileBlobs.Find(state, known.Version) is not null))?.Version ?? version;
    }

    // A known archive is requested again if the nodes with its copies are gone.
    private void Store(string stack, OfferedPath path, SentFiles files, ClusterState state, ResolvedFiles resolved)
    {
        var known = state.Secrets.GetValueOrDefault(files.Version);
        var content = known is not null && key().Open(known) is { } bytes ? StoredFiles.Parser.ParseFrom(bytes)
            : new() { Archive = path.Archive, CreatedMs = time.GetUtcNow().ToUnixTimeMilliseconds() };
        content.Digest = path.Digest;
        if (known is null)
        {
            content.SourceDigests.Add(path.SourceDigests);
            content.ContentDigests.Add(path.ContentDigests);
            resolved.Contents.Add(key().SealFiles(stack, files, content));
        }
        if (content.Archive.IsEmpty && FileBlobs.Find(state, files.Version) is null)
            resolved.Answer.Needed.Add(path.Path);
    }
}
