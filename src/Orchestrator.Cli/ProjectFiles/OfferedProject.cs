using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.LocalFiles;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.ProjectFiles;

/// <summary>The files beside a compose file that its services mount. The servers decide which of them the nodes need,
/// so a path that cannot be packed is no error here.</summary>
internal sealed class OfferedProject
{
    private readonly Dictionary<string, byte[]> _archives = new(StringComparer.Ordinal);
    private readonly string _stack;

    public OfferedProject(ComposeResult compose)
    {
        _stack = compose.Spec!.Name;
        var paths = compose.ProjectPaths.Where(p => !LocalEntries.IsSpecial(p.Local)).ToDictionary(p => p.Source);
        Offer.Paths.Add(PathGrouping.Of(compose.Spec, paths.ToDictionary(p => p.Key, p => KindOf(p.Value.Local))));
        foreach (var offered in Offer.Paths)
            Pack(compose.Spec, offered, paths[offered.Path]);
    }

    public ProjectOffer Offer { get; } = new();

    /// <summary>Applies a stack, and uploads the large files that the servers ask for.</summary>
    public async Task<ApplyStackResponse> ApplyAsync(
        Session session, ApplyStackRequest request, CancellationToken cancellation)
    {
        request.Files = Offer;
        return await SendAsync(
            session, () => session.Api.ApplyStackAsync(request, cancellationToken: cancellation),
            answer => answer.Files, cancellation);
    }

    /// <summary>Starts a run of one of the project's services, and uploads its large files in the same way.</summary>
    public Task<StartRunResponse> StartRunAsync(Session session, StartRunRequest request, CancellationToken stop)
    {
        request.Project.Files = Offer;
        return SendAsync(
            session, () => session.Api.StartRunAsync(request, cancellationToken: stop), answer => answer.Files, stop);
    }

    /// <summary>Asks the nodes whether the edits have arrived. A program may have changed a file while it stopped, and
    /// its node has then left the directory alone.</summary>
    /// <exception cref="RefusedException">A service runs with other files.</exception>
    public static async Task CheckArrivalAsync(
        Session session, ApplyStackRequest applied, ProjectAnswer answer, CancellationToken cancellation)
    {
        var request = new PlanStackRequest
        {
            Spec = applied.Spec, Files = applied.Files, FromRegistry = { applied.FromRegistry },
            KeepsStored = applied.KeepsStored, Scope = applied.Scope,
            // The images do not matter here, so they need not exist in a registry.
            Unbuilt = { applied.Spec.Services.Select(service => service.Name) },
        };
        var plan = await session.Api.PlanStackAsync(request, cancellationToken: cancellation);
        var missed = answer.Awaited.Select(name => plan.Files?.Missed.GetValueOrDefault(name)).OfType<string>();
        if (missed.Any())
            throw new RefusedException(string.Join('\n', missed.Select(Text.OneLine)));
    }

    private async Task<T> SendAsync<T>(
        Session session, Func<AsyncUnaryCall<T>> call, Func<T, ProjectAnswer?> filesOf, CancellationToken cancellation)
    {
        var uploaded = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            var answer = await call();
            if (filesOf(answer) is not { Needed: [_, ..] needed })
                return answer;
            foreach (var path in needed)
                await (uploaded.Add(path) ? UploadAsync(session, path, cancellation)
                    : throw new RefusedException($"the nodes that got the files of {path} have failed; apply again"));
        }
    }

    private static LocalKind KindOf(string path) =>
        Directory.Exists(path) ? LocalKind.Directory : File.Exists(path) ? LocalKind.File : LocalKind.Missing;

    private void Pack(StackSpec stack, OfferedPath offered, ProjectPath path)
    {
        offered.Place = path.Place;
        try
        {
            var files = offered.Delivery == Delivery.WritableDirectory ? new TrackedFiles(path) : null;
            var mark = files is null && offered.Delivery != Delivery.WritableFile ? null
                : MarkOf(CheckoutOwners.Of(stack, offered, path.Project), files);
            if (HasFiles(path.Local, offered.Delivery))
                Add(offered, path, ProjectArchive.Pack(path.Local, path.Project, MountsGit(offered), mark));
            else if (Directory.Exists(path.Local))
                AddEmpty(offered, path, mark);
            if (files is not null && offered.Listing is { } listing)
                AddRemoved(listing, files);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            offered.Problem = e.Message.TrimEnd('.');
        }
    }

    private static Func<TarEntry, TarEntry> MarkOf(CheckoutOwners owners, TrackedFiles? files) =>
        entry => owners.Mark(files?.Mark(entry) ?? entry);

    private static bool MountsGit(OfferedPath offered) =>
        offered.Sources.Any(source => DataPaths.IsWithin(source, $"{offered.Path}/.git"));

    private static bool HasFiles(string path, Delivery delivery)
    {
        try
        {
            // Unlike a test for existence, this call fails for a path in a directory that the user may not enter.
            return !File.GetAttributes(path).HasFlag(FileAttributes.Directory) || delivery != Delivery.WritableDirectory
                || Directory.EnumerateFileSystemEntries(path).Any();
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }

    private void Add(OfferedPath offered, ProjectPath path, byte[] archive)
    {
        if (_archives.Values.Sum(other => (long)other.Length) + archive.Length > FileLimits.StackBytesMost)
            throw new IOException($"the stack's files have more than {Amount.Bytes(FileLimits.StackBytesMost)}");
        _archives[offered.Path] = archive;
        offered.HasCipherText = CipherText.IsIn(archive);
        if (offered.Delivery == Delivery.WritableDirectory)
            AddListing(offered, archive);
        if (offered.Delivery == Delivery.WritableFile)
            ProjectArchive.DescribeFile(offered, archive, path.Project);
        offered.ContentDigests.Add(ProjectArchive.DigestsOf(offered, archive, path.Project));
        offered.Digest = ByteString.CopyFrom(SHA256.HashData(archive));
        if (archive.Length <= FileLimits.SmallBytesMost
            && Offer.Paths.Sum(other => other.Archive.Length) + archive.Length <= FileLimits.AllSmallBytesMost)
            offered.Archive = UnsafeByteOperations.UnsafeWrap(archive);
    }

    private void AddEmpty(OfferedPath offered, ProjectPath path, Func<TarEntry, TarEntry>? mark)
    {
        try
        {
            var archive = ProjectArchive.Pack(path.Local, path.Project, mark: mark);
            offered.EmptyArchive = UnsafeByteOperations.UnsafeWrap(archive);
            AddListing(offered, archive);
        }
        catch (IOException)
        {
            // A link to an empty directory elsewhere has nothing to send, so it is no problem.
        }
    }

    private void AddListing(OfferedPath offered, byte[] archive)
    {
        var bytesLeft = ListingBytesLeft();
        DirectoryListing.Add(offered, DirectoryListing.Of(ArchiveListing.Of(archive)), bytesLeft);
        foreach (var (name, _, chosen) in ChosenAccess.List(archive))
            if (chosen is not null)
                offered.Listing?.Chosen[name] = AccessPlan.Of(chosen.Uid, chosen.Gid, chosen.Mode);
        if (offered.Listing?.CalculateSize() > bytesLeft)
            offered.Listing.Chosen.Clear();
    }

    // The history may take only half of the room, because the lists of further directories matter more.
    private void AddRemoved(FileListing listing, TrackedFiles files)
    {
        listing.RemovedInGit.Add(files.FindRemoved());
        if (ListingBytesLeft() < FileLimits.ListingBytesMost / 2)
            listing.RemovedInGit.Clear();
    }

    private int ListingBytesLeft() =>
        FileLimits.ListingBytesMost - Offer.Paths.Sum(other => other.Listing?.CalculateSize() ?? 0);

    private async Task UploadAsync(Session session, string path, CancellationToken cancellation)
    {
        var archive = _archives[path];
        await session.Error.WriteLineAsync($"sending {Text.OneLine(path)} ({Amount.Bytes(archive.Length)})");
        await UploadAttempts.RunAsync(
            session, isRepeated => ArchiveUpload.SendAsync(session, _stack, path, archive, isRepeated, cancellation),
            cancellation);
    }
}
