using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Control.ProjectFiles;

/// <summary>Compares the files that a client offers with the versions that a stack has now.</summary>
internal sealed class DirectoryVersions(ClusterState state, string stack, Func<DataKey> key)
{
    private readonly List<MountSpec> _mounts = [.. SentMounts.Current(state, stack)];

    /// <summary>Makes an emptied directory a version like any other. One that was never sent needs none.</summary>
    public void AcceptEmptied(OfferedPath path)
    {
        if (!path.EmptyArchive.IsEmpty && CurrentOf(path) is not null)
            (path.Archive, path.Digest) =
                (path.EmptyArchive, ByteString.CopyFrom(SHA256.HashData(path.EmptyArchive.Span)));
    }

    /// <summary>Returns the present version if the offer differs from it only as checkouts do. A version whose archive
    /// is lost does not count, because this client cannot send it again.</summary>
    public string? FindEqual(OfferedPath path, NodeAnswers answers)
    {
        var current = SentMounts.FilesOf(_mounts, path.Path)
            ?? SentMounts.FilesOf(_mounts, PrivatePaths.Of(stack, path.Path));
        return current?.Delivery == path.Delivery
            && (IsEqual(path, path.Path, current) == true || (IsSameFile(path) && !path.HasChosenAccess))
            && !answers.NeedsNewVersion(path.Path, path.Path)
            && Open(current.Version) is not { Archive.IsEmpty: true, BlobDigest: "" } ? current.Version : null;
    }

    /// <summary>Returns whether a writable file differs from the present one at most in owner and write bits.</summary>
    public bool IsSameFile(OfferedPath path) => path.Delivery == Delivery.WritableFile
        && SentMounts.FilesOf(_mounts, path.Path) is { Delivery: Delivery.WritableFile } current
        && path.SourceDigests.TryGetValue(path.Path, out var digest)
        && digest == Open(current.Version)?.SourceDigests.GetValueOrDefault(path.Path);

    /// <summary>Returns the files for one source of a directory. Its services keep their version unless their part has
    /// changed, so that an edit of the code does not restart the database beside it.</summary>
    /// <param name="offered">The version of the client's files.</param>
    public SentFiles? FilesOf(
        OfferedPath path, string source, SendingDecision decision, string? offered, NodeAnswers answers)
    {
        var own = _mounts.Find(mount => DataPaths.Of(mount) == source && mount.Files?.Path == path.Path)?.Files;
        if (source == path.Path || decision.Files is not { Delivery: Delivery.WritableDirectory } files
            || own is not { Delivery: Delivery.WritableDirectory })
            return decision.Files;
        var stays = files.Version != offered || decision.Skipped.Contains(source, StringComparer.Ordinal)
            || (!answers.NeedsNewVersion(path.Path, source)
                && (IsEqual(path, source, own) ?? files.Equals(CurrentOf(path))));
        return stays ? own : files;
    }

    /// <summary>Returns the questions for a node. They name files, so only a node that has them is asked.</summary>
    public Dictionary<string, DirectoryQuestion> QuestionsFor(Node node, IEnumerable<OfferedPath> paths) => paths
        .Where(path => path.Delivery == Delivery.WritableDirectory
            && Following.Holders(state, path).Any(holder => holder.Id == node.Id))
        .ToDictionary(path => path.Path, QuestionFor, StringComparer.Ordinal);

    private DirectoryQuestion QuestionFor(OfferedPath path)
    {
        var version = CurrentOf(path)?.Version ?? "";
        var hasArrived = state.Volumes.GetValueOrDefault(path.Path)?.Copies.Any(copy => copy.Arrival.Length > 0);
        return new DirectoryQuestion
        {
            Offered = path.Listing, Version = version, Files = Open(version),
            Earlier = { hasArrived == true ? ListEarlier(path.Path, version) : [] },
        };
    }

    // A backup has the files of the version that ran at its time.
    private IEnumerable<FileListing> ListEarlier(string path, string present) =>
        (state.Histories.GetValueOrDefault(stack)?.Applies ?? []).Reverse().SelectMany(apply => apply.Spec.Services)
            .SelectMany(SentMounts.Of).Where(files => files.Path == path).Select(files => files.Version)
            .Except([present]).Select(Open).Select(ListingOf).OfType<FileListing>();

    private static FileListing? ListingOf(StoredFiles? stored)
    {
        try
        {
            return stored is { Archive.IsEmpty: false }
                ? DirectoryListing.Of(ArchiveListing.Of(stored.Archive.ToByteArray())) : null;
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            return null;
        }
    }

    private SentFiles? CurrentOf(OfferedPath path) =>
        SentMounts.FilesOf(_mounts, path.Path) is { Delivery: Delivery.WritableDirectory } files ? files : null;

    /// <returns>Null if an earlier release has made the offer or the version.</returns>
    private bool? IsEqual(OfferedPath path, string source, SentFiles files)
    {
        if (Open(files.Version) is not { } stored)
            return null;
        if (path.ContentDigests.TryGetValue(source, out var content) && ContentOf(stored, path, source) is { } own)
            return content == own;
        return path.SourceDigests.TryGetValue(source, out var digest)
            && stored.SourceDigests.TryGetValue(source, out var known) ? digest == known : null;
    }

    private static ByteString? ContentOf(StoredFiles stored, OfferedPath path, string source)
    {
        if (stored.ContentDigests.TryGetValue(source, out var known) || stored.Archive.IsEmpty)
            return known;
        try
        {
            var digest = new ContentDigest(IsWritable: !PrivateFiles.IsReadOnly(path.Delivery));
            var part = source[path.Path.Length..].TrimStart('/');
            return ByteString.CopyFrom(digest.Of(stored.Archive.ToByteArray(), [part])[0]);
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            return null;
        }
    }

    private StoredFiles? Open(string version) =>
        state.Secrets.ContainsKey(version) ? StackFiles.Open(state, version, key()) : null;
}
