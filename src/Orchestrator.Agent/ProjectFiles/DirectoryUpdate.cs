using System.Security.Cryptography;
using System.Text;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Agent.ProjectFiles;

/// <summary>Makes the edits of a writable directory. It writes the new files into an inner directory, records its
/// intention, and then swaps the files one by one. An old file is deleted last, and only if it still has the content
/// that was sent. So neither a crash nor a container that writes meanwhile costs data.</summary>
/// <param name="tree">The directory.</param>
/// <param name="record">Its record, which this class changes.</param>
/// <param name="save">Writes the record to the disk.</param>
internal sealed class DirectoryUpdate(SharedTree tree, SentDirectory record, Action save)
{
    // With this beginning, the inner directory does not count as data.
    private const string StagingPrefix = ".orc-arrival.update-", Aside = ".old";
    private const uint Private = 0x1c0, ModesWithoutSetId = 0x3ff, GroupAndOthersRead = 0x24;

    private readonly HashSet<string> _placed = new(StringComparer.Ordinal);

    /// <summary>Writes the new files, without changing any present one.</summary>
    public void Stage(Stream tar, IReadOnlyDictionary<string, ListedFile> edits)
    {
        record.Staging = StagingPrefix + Guid.NewGuid().ToString("N");
        save();
        tree.Top.TryMakeDirectory(Encoding.UTF8.GetBytes(record.Staging), Private);
        using var staging = EnterStaging();
        var (reader, left) = (new TarReader(tar), edits.ToDictionary(StringComparer.Ordinal));
        while (reader.Next() is { } entry)
            if (ArchiveListing.NameOf(entry) is var name && left.Remove(name, out var next))
                Write(staging, name, next, entry, reader);
        staging.SyncFileSystem();
        record.Pending.Add(edits.ToDictionary());
        save();
    }

    /// <summary>Puts the staged files in their places.</summary>
    /// <param name="isMounted">Returns whether an inner directory must stay, even if it is empty.</param>
    /// <returns>One value for each step, which is false if a container was in its way.</returns>
    public IEnumerable<bool> Swap(Func<string, bool> isMounted)
    {
        using var staging = EnterStaging();
        var names = record.Pending.Keys.Order(StringComparer.Ordinal).ToList();
        foreach (var name in Enumerable.Reverse(names).Where(name => IsRemovedFirst(name) && !isMounted(name)))
            yield return Remove(staging, name);
        foreach (var name in names.Where(name => record.Pending[name].Content.Length > 0))
            yield return Put(staging, name, record.Pending[name]) && _placed.Add(name);
    }

    /// <summary>Ends an update at any step, also after a crash. The record then lists what the directory has.</summary>
    /// <returns>False if a container has changed one of the files during the update.</returns>
    public bool End()
    {
        if (record.Staging.Length == 0)
            return true;
        var written = record.Pending.Keys.SelectMany(name => new[] { (name, KeyOf(name)), (name, KeyOf(name) + Aside) })
            .Where(IsWrittenByOthers).ToList();
        var areAllBack = written.Count(PutBack) == written.Count;
        tree.Top.SyncFileSystem();
        foreach (var (name, next) in record.Pending)
            Note(name, next);
        record.Pending.Clear();
        if (!areAllBack)
            record.Staging = "";
        save();
        if (areAllBack)
            tree.Top.Remove(Encoding.UTF8.GetBytes(record.Staging));
        record.Staging = "";
        save();
        return written.Count == 0;
    }

    private static string KeyOf(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    private static byte[] Bytes(string key) => Encoding.UTF8.GetBytes(key);

    private static bool IsDirectory(ListedFile? entry) => entry?.Content == ArchiveListing.Directory;

    private ByteDirectory EnterStaging() =>
        tree.Enter(record.Staging) ?? throw new IOException($"a container has removed {record.Staging}");

    private bool IsRemovedFirst(string name) => record.Files.TryGetValue(name, out var old)
        && (record.Pending[name].Content.Length == 0 || IsDirectory(old) != IsDirectory(record.Pending[name]));

    // A replaced file keeps the owner and the mode that a container gave it, because the service may need them.
    private void Write(ByteDirectory staging, string name, ListedFile next, TarEntry entry, TarReader reader)
    {
        var key = Bytes(KeyOf(name));
        FileStatus? old = tree.StatusOf(name) is { Kind: FileKind.Regular } status ? status : null;
        var (uid, gid) = OwnerAround(name);
        if (entry.Kind == TarEntryKind.SymbolicLink && staging.TryMakeSymbolicLink(key, entry.LinkName))
            staging.SetOwner(key, uid, gid);
        if (entry.Kind == TarEntryKind.Directory && staging.TryMakeDirectory(key, Private))
        {
            staging.SetOwner(key, uid, gid);
            TrySetMode($"{record.Staging}/{KeyOf(name)}", next);
        }
        if (entry.Kind != TarEntryKind.Regular)
            return;
        using var file = staging.TryCreateFile(key) ?? throw new IOException($"a container writes in {record.Staging}");
        for (var offset = 0L; reader.ReadData() is { IsEmpty: false } part; offset += part.Length)
            ByteDirectory.Write(file, part, offset);
        FileSystem.ChangeOwner(file, old?.Uid ?? uid, old?.Gid ?? gid);
        var mode = old?.Permissions is not { } present ? next.Mode
            : record.Files.TryGetValue(name, out var sent) && DirectoryPlan.AreAlike(sent.Mode, next.Mode) ? present
            : next.Mode | (present & WritersAmongReaders(next.Mode));
        File.SetUnixFileMode(file, (UnixFileMode)(mode & ModesWithoutSetId));
    }

    // A clone has no write permissions for others, so their absence is no wish unless the right to read has gone, too.
    private static uint WritersAmongReaders(uint mode) => (mode & GroupAndOthersRead) >> 1;

    // The owner in the archive is only the user who applies, such as a CI job. A chosen one is set after the swap.
    private (uint Uid, uint Gid) OwnerAround(string name)
    {
        var parent = ByteName.Split(name).Parent;
        using var directory = tree.Enter(parent);
        return directory?.Status("."u8) is { } status ? (status.Uid, status.Gid)
            : parent.Length > 0 ? OwnerAround(parent) : throw new IOException("the directory has been removed");
    }

    private bool Remove(ByteDirectory staging, string name)
    {
        using var parent = tree.ParentOf(name);
        if (parent is null || tree.ContentOf(name) != record.Files[name].Content)
            return false;
        if (IsDirectory(record.Files[name]))
            return parent.TryRemoveEmpty(SharedTree.LastNameOf(name)) || record.Pending[name].Content.Length == 0;
        return parent.TryMove(SharedTree.LastNameOf(name), staging, Bytes(KeyOf(name) + Aside));
    }

    private bool Put(ByteDirectory staging, string name, ListedFile next)
    {
        using var parent = tree.ParentOf(name);
        if (parent is null)
            return false;
        var (key, last) = (Bytes(KeyOf(name)), SharedTree.LastNameOf(name));
        if (!record.Files.TryGetValue(name, out var old) || IsDirectory(old) != IsDirectory(next))
            return staging.TryMove(key, parent, last);
        if (IsDirectory(next))
            return TrySetMode(name, next);
        return tree.ContentOf(name) == old.Content && (staging.TryExchange(key, parent, last)
            || (parent.TryMove(last, staging, Bytes(KeyOf(name) + Aside)) && staging.TryMove(key, parent, last)));
    }

    private bool TrySetMode(string name, ListedFile next)
    {
        using var directory = tree.OpenBelow(name, FileKind.Directory);
        if (directory is not null)
            File.SetUnixFileMode(directory, (UnixFileMode)next.Mode);
        return directory is not null;
    }

    private bool IsWrittenByOthers((string Name, string Key) staged) =>
        tree.ContentOf($"{record.Staging}/{staged.Key}") is { Length: > 0 } content
        && content != record.Pending[staged.Name].Content
        && content != record.Files.GetValueOrDefault(staged.Name)?.Content;

    private bool PutBack((string Name, string Key) staged)
    {
        using var staging = EnterStaging();
        using var parent = tree.ParentOf(staged.Name);
        var (key, last) = (Bytes(staged.Key), SharedTree.LastNameOf(staged.Name));
        return parent is not null && (staging.TryMove(key, parent, last)
            || (tree.ContentOf(staged.Name) == record.Pending[staged.Name].Content
                && staging.TryExchange(key, parent, last) && !IsWrittenByOthers(staged)));
    }

    // A crash may have come between the removal of an entry and the arrival of its successor.
    private void Note(string name, ListedFile next)
    {
        var (old, content) = (record.Files.GetValueOrDefault(name), tree.ContentOf(name));
        var wasMovedAside = tree.StatusOf($"{record.Staging}/{KeyOf(name)}{Aside}") is not null;
        if (_placed.Contains(name) || (content.Length > 0 && content == next.Content && IsPlacedBeforeCrash(name)))
            record.Files[name] = next;
        else if (wasMovedAside || (IsDirectory(old) && (next.Content.Length == 0 || content.Length == 0)))
            record.Files.Remove(name);
    }

    // A new mode alone leaves no trace of its swap, so it is set again.
    private bool IsPlacedBeforeCrash(string name) =>
        record.Pending[name].Content is var content && content != record.Files.GetValueOrDefault(name)?.Content
        && tree.ContentOf($"{record.Staging}/{KeyOf(name)}") != content;
}
