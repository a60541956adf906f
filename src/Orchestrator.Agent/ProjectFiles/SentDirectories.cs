using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Orchestrator.Engine.Volumes;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Agent.ProjectFiles;

/// <summary>Records which files the cluster has put into writable directories, and brings these to new versions.
/// A directory without a record is never changed.</summary>
/// <param name="records">The directory for the records.</param>
/// <param name="volumes">Knows the directories in which services write.</param>
internal sealed class SentDirectories(string records, VolumeStore volumes)
{
    // A tree with more entries counts as data, so that the answer never takes long.
    private const int SurveyedMost = 50_000;

    private readonly ConcurrentDictionary<string, Lock> _locks = new(StringComparer.Ordinal);

    /// <summary>Records the files with which a directory is about to be filled.</summary>
    public void NoteFilling(string path, string version, byte[] archive)
    {
        using var tree = SharedTree.Open(path);
        lock (LockOf(path))
            Save(path, new SentDirectory
            {
                Inode = tree.Inode, Arrival = ArrivalOf(path), Version = version,
                Files = { ListingOf(archive).Files }, Access = { SentAccessOf(archive) },
            });
    }

    /// <summary>Makes the record of a directory that an earlier release has filled, or whose files were moved or
    /// restored. It takes the version that is closest to the files, unless the directory has no file of any.</summary>
    /// <param name="version">The version that the services have now.</param>
    /// <param name="earlier">The files of earlier versions, newest first.</param>
    public void Recognize(string path, string version, byte[] archive, IEnumerable<FileListing>? earlier = null)
    {
        using var tree = SharedTree.Open(path);
        var current = ListingOf(archive);
        var contents = new Dictionary<string, string>(StringComparer.Ordinal);
        bool IsThere(KeyValuePair<string, ListedFile> file) => file.Value.Content
            == (contents.GetValueOrDefault(file.Key) ?? (contents[file.Key] = tree.ContentOf(file.Key)));
        var closest = (earlier ?? []).Prepend(current)
            .Where(listing => listing.Files.Any(file => file.Value.Content != DirectoryPlan.Directory && IsThere(file)))
            .MaxBy(listing => listing.Files.Sum(file => IsThere(file) ? 1 : -1));
        if (closest is null)
            return;
        lock (LockOf(path))
            Save(path, new SentDirectory
            {
                Inode = tree.Inode, Arrival = ArrivalOf(path), Files = { closest.Files },
                Version = ReferenceEquals(closest, current) ? version : "", Access = { SentAccessOf(archive) },
                Foreign = closest.Files.Where(file => !IsThere(file)).Min(file => file.Key) ?? "",
            });
    }

    /// <summary>Returns whether the record is from before 0.8.0, and so has no owners.</summary>
    public bool LacksSentAccess(string path) => Load(path) is { Access.Count: 0 };

    /// <summary>Completes such a record. An owner that was sent long ago must not replace one that a container has set.
    /// </summary>
    /// <param name="archive">The version that the services have now.</param>
    public void NoteSentAccess(string path, byte[] archive) => With(path, (_, record) =>
    {
        record.Access.MergeFrom(SentAccessOf(archive));
        Save(path, record);
        return record;
    });

    /// <summary>Returns whether a move or a restore has replaced the files since the record was made.</summary>
    public bool HasOtherFiles(string path) => Load(path) is { } record && record.Arrival != ArrivalOf(path);

    /// <summary>Returns null if the directory has no record.</summary>
    /// <param name="offered">The files of a client, if the edits are wanted.</param>
    public DirectoryFacts? Examine(string path, FileListing? offered) => With(path, (tree, record) =>
    {
        if (offered is not null && NoteSenders(path, record, offered))
            Save(path, record);
        var plan = PlanOf(path, tree, record, offered);
        var edits = offered is null ? null : plan.Edits(offered.Files, [""]);
        var access = AccessPlanOf(tree, record).Changes(offered?.Chosen.Where(e => plan.Covers([""], e.Key)) ?? []);
        // A journal stops the edits of a database, but not a chown.
        var changed = edits is null ? plan.FindChanged()
            : edits.Count == 0 && access.Count > 0 ? null : plan.FindConflict(edits);
        var facts = new DirectoryFacts { Version = VersionOf(record, path), Changed = changed ?? "" };
        if (record.Files.TryGetValue(record.Foreign, out var sent) && tree.ContentOf(record.Foreign) != sent.Content)
            facts.Foreign = record.Foreign;
        if (edits is null)
            return facts;
        facts.HasEdits = changed is not null && edits.All(edit => tree.ContentOf(edit.Key) == edit.Value.Content);
        if (changed is not null)
            return facts;
        var lines = plan.Describe(edits).Concat(
            access.Where(e => !edits.ContainsKey(e.Key)).Select(e => AccessPlan.Describe(e.Key, e.Value))).ToList();
        (facts.Obstacle, facts.EditCount) = (plan.FindObstacle(edits) ?? "", lines.Count);
        facts.Edits.Add(lines.Take(FileLimits.EditsShown));
        facts.LacksAccess.Add(access.Keys);
        facts.RemovedKept.Add(plan.RemovedFiles(edits).Intersect(record.Kept));
        facts.Skipped.Add(plan.Skipped(offered!.Files));
        return facts;
    });

    /// <summary>Tells whether a volume or a path has data. Returns null if its directory is missing.</summary>
    public DataSurvey? Survey(string asked)
    {
        var (name, part) =
            asked.Split(ChangeFacts.PartSeparator, 2) is [var top, var inner] ? (top, inner) : (asked, "");
        if (part.Split('/').Contains(".."))
            return null;
        if (volumes.Identify(name) is null || volumes.PathOf(name) is var path && !Directory.Exists(path))
            return null;
        var sent = With(path, (tree, record) => PlanOf(path, tree, record) is var plan && plan.FindChanged() is null
            ? new DataSurvey { IsEmpty = HasOnly(tree, plan.Followed.ToHashSet(), part) }
            : new DataSurvey { IsData = true });
        using var whole = SharedTree.Open(path);
        return sent is null || (sent.IsData && part.Length > 0)
            ? new DataSurvey { IsEmpty = HasOnly(whole, [], part) } : sent;
    }

    /// <summary>Returns whether all files are older than the first mount. A volume counts from the moment at which it
    /// had the files of its image.</summary>
    public bool IsUnchanged(string name, long mountedMs)
    {
        var sinceMs = PathStore.IsPath(name) ? mountedMs
            : volumes.Find(name) is { Arrival: null } info ? info.FilledAtUnixMs : 0;
        using var tree = SharedTree.Open(volumes.PathOf(name));
        bool IsOlder(FileStatus? status) =>
            status is { } found && (found.ModifiedSeconds * 1000) + (found.ModifiedNanoseconds / 1_000_000) <= sinceMs;
        return sinceMs > 0 && IsOlder(tree.Top.Status("."u8)) && HoldsForAll(tree, "", (_, status) => IsOlder(status));
    }

    public bool HasRecord(string path) => Load(path) is not null;

    /// <summary>Returns whether <see cref="Update"/> may change something, so that the archive is needed.</summary>
    public bool IsDue(string path, IReadOnlyList<string> sources, string version) =>
        Load(path) is { } known && (known.Staging.Length > 0 || sources.Any(s => VersionOf(known, s) != version));

    /// <summary>Brings the parts of a directory that a replica mounts to a version, unless that would destroy
    /// something.</summary>
    public void Update(string path, IReadOnlyList<string> sources, string version, byte[] archive) =>
        With(path, (tree, record) =>
        {
            var listing = ListingOf(archive);
            NoteSenders(path, record, listing);
            NoteArrived(record, PlanOf(path, tree, record, listing).FindArrived(listing.Files));
            var (plan, offered) = (PlanOf(path, tree, record, listing), listing.Files);
            var parts = sources.Select(source => Within(path, source)).ToList();
            var edits = plan.Edits(offered, parts);
            if ((edits.Count > 0 && plan.FindConflict(edits) is not null) || plan.FindObstacle(edits) is not null
                || edits.Keys.Any(tree.IsOpenForWriting))
                return record;
            KeepRemoved(path, tree, [.. plan.RemovedFiles(edits)]);
            ForgetAccess(record, edits);
            record.Kept.Clear();
            record.Kept.Add(plan.Kept);
            // After a crash, the directory has neither the old version nor the new one.
            SetVersion(path, record, sources, "");
            var update = new DirectoryUpdate(tree, record, () => Save(path, record));
            if (edits.Count > 0 && !Edit(update, plan, edits, archive))
                return record;
            var access = new AccessUpdate(tree, name => offered.ContainsKey(name) || plan.IsMounted(name));
            Grant(tree, record, access, [.. ChosenOf(archive).Where(entry => plan.Covers(parts, entry.Key))]);
            SetVersion(path, record, sources, version);
            return record;
        });

    private static void Grant(
        SharedTree tree, SentDirectory record, AccessUpdate update, List<KeyValuePair<string, EntryAccess>> chosen)
    {
        var plan = AccessPlanOf(tree, record);
        var changes = plan.Changes(chosen);
        foreach (var (name, change) in changes)
            update.Apply(name, change);
        if (changes.Count > 0)
            tree.Top.SyncFileSystem();
        plan.Note(chosen);
    }

    // An entry that is made anew has the owner of its directory, whatever was sent for an earlier one of its name.
    private static void ForgetAccess(SentDirectory record, IReadOnlyDictionary<string, ListedFile> edits)
    {
        static string? KindOf(ListedFile? entry) => entry?.Content.Split(' ')[0];
        foreach (var (name, next) in edits)
            if (KindOf(record.Files.GetValueOrDefault(name)) != KindOf(next))
                record.Access.Remove(name);
    }

    private static AccessPlan AccessPlanOf(SharedTree tree, SentDirectory record) =>
        new AccessPlan(record.Access, name => AccessUpdate.AccessOf(tree, name));

    private static Dictionary<string, EntryAccess> SentAccessOf(byte[] archive) =>
        ChosenAccess.List(archive).DistinctBy(each => each.Name).ToDictionary(
            each => each.Name, each => AccessPlan.Of(each.Entry.Uid, each.Entry.Gid, each.Entry.Mode));

    private static IEnumerable<KeyValuePair<string, EntryAccess>> ChosenOf(byte[] archive) =>
        from each in ChosenAccess.List(archive).DistinctBy(each => each.Name)
        where each.Chosen is not null
        select KeyValuePair.Create(each.Name, AccessPlan.Of(each.Chosen!.Uid, each.Chosen.Gid, each.Chosen.Mode));

    private static bool NoteSenders(string path, SentDirectory record, FileListing offered)
    {
        var changes = FileSenders.FindNew(path, record.Files, offered);
        foreach (var (name, sender) in changes)
            record.Files[name].Sender = sender;
        return changes.Count > 0;
    }

    private static void NoteArrived(SentDirectory record, List<(string Name, ListedFile Next)> arrived)
    {
        foreach (var (name, next) in arrived)
            if (next.Content.Length > 0)
                record.Files[name] = next;
            else
                record.Files.Remove(name);
    }

    private string ArrivalOf(string path) => volumes.Identify(path)?.Arrival ?? "";

    // Programs and images often make empty directories, which are no data.
    private static bool HasOnly(SharedTree tree, HashSet<string> sent, string part) =>
        HoldsForAll(tree, part, (name, status) => status?.Kind == FileKind.Directory || sent.Contains(name));

    private static bool HoldsForAll(SharedTree tree, string part, Func<string, FileStatus?, bool> condition)
    {
        var open = new Stack<string>(tree.EntriesOf(part));
        for (var count = 0; open.TryPop(out var name); count++)
        {
            var status = tree.StatusOf(name);
            if (count > SurveyedMost || !condition(name, status))
                return false;
            foreach (var inner in status?.Kind == FileKind.Directory ? tree.EntriesOf(name) : [])
                open.Push(inner);
        }
        return true;
    }

    private static bool Edit(
        DirectoryUpdate update, DirectoryPlan plan, IReadOnlyDictionary<string, ListedFile> edits, byte[] archive)
    {
        using var tar = new MemoryStream(archive);
        bool isSwapped;
        try
        {
            update.Stage(tar, edits);
            isSwapped = update.Swap(plan.IsMounted).All(isDone => isDone);
        }
        catch (IOException)
        {
            update.End();
            throw;
        }
        return update.End() && isSwapped;
    }

    private static FileListing ListingOf(byte[] archive) => DirectoryListing.Of(ArchiveListing.Of(archive));

    private static string VersionOf(SentDirectory record, string source) =>
        record.Versions.GetValueOrDefault(source, record.Version);

    private static string Within(string path, string source) => source[path.Length..].TrimStart('/');

    private void KeepRemoved(string path, SharedTree tree, List<string> names)
    {
        if (names.Count == 0)
            return;
        volumes.ReplacedFiles.KeepPart(path, "an apply has deleted these files", directory =>
        {
            using var kept = SharedTree.Open(directory);
            new MissingFiles(tree, kept).Copy(names);
        });
    }

    private void SetVersion(string path, SentDirectory record, IReadOnlyList<string> sources, string version)
    {
        foreach (var source in sources)
            record.Versions[source] = version;
        Save(path, record);
    }

    private DirectoryPlan PlanOf(string path, SharedTree tree, SentDirectory record, FileListing? offered = null)
    {
        var mounted = volumes.Paths.All.Where(inner => inner.Path != path && DataPaths.IsWithin(inner.Path, path))
            .Select(inner => Within(path, inner.Path));
        return new DirectoryPlan(record.Files, tree.ContentOf, tree.EntriesOf, [.. mounted])
        {
            Kept = offered is null ? [.. record.Kept] : FileSenders.FindKept(record.Files, offered),
        };
    }

    private T? With<T>(string path, Func<SharedTree, SentDirectory, T> use) where T : class
    {
        lock (LockOf(path))
        {
            if (Load(path) is not { } record || !Directory.Exists(path))
                return null;
            using var tree = SharedTree.Open(path);
            if (tree.Inode != record.Inode)
                return null;
            new DirectoryUpdate(tree, record, () => Save(path, record)).End();
            return use(tree, record);
        }
    }

    private Lock LockOf(string path) => _locks.GetOrAdd(path, _ => new Lock());

    private SentDirectory? Load(string path)
    {
        try
        {
            return File.Exists(FileOf(path)) ? SentDirectory.Parser.ParseFrom(File.ReadAllBytes(FileOf(path))) : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private void Save(string path, SentDirectory record)
    {
        DurableFile.MakeDirectory(records);
        AtomicFile.Write(FileOf(path), record.ToByteArray());
    }

    private string FileOf(string path) =>
        Path.Combine(records, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path))) + ".files");
}
