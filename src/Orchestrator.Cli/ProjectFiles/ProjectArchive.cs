using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Orchestrator.Cli.LocalFiles;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.ProjectFiles;

/// <summary>Packs a file or directory of a project. The tar has no times, so equal files give equal bytes.</summary>
internal static class ProjectArchive
{
    /// <exception cref="IOException">The files are too large, or a link leaves the project.</exception>
    /// <exception cref="UnauthorizedAccessException">A file cannot be read.</exception>
    /// <param name="withGit">The project's own repository is usually left out, because it can hold credentials.</param>
    /// <param name="mark">Marks the entries of a writable path.</param>
    public static byte[] Pack(string path, string project, bool withGit = false, Func<TarEntry, TarEntry>? mark = null)
    {
        using var tar = new MemoryStream();
        // All files are listed first, so that a huge directory is refused without being read.
        var entries = List(path, project, withGit).Select(each => (each.File, mark?.Invoke(each.Entry) ?? each.Entry));
        LocalEntries.Pack([.. entries], tar);
        CheckLimits(tar.Length, 0);
        return tar.ToArray();
    }

    /// <summary>Returns the digests that tell whether another checkout has sent the same files.</summary>
    public static Dictionary<string, ByteString> DigestsOf(OfferedPath offered, byte[] archive, string project)
    {
        var top = TopOf(project);
        var digest = new ContentDigest(offered.Delivery is Delivery.WritableFile or Delivery.WritableDirectory)
        {
            UsualOwner = (top.Uid, top.Gid), IsOpenToAll = ((UnixFileMode)top.Mode).HasFlag(UnixFileMode.OtherWrite),
        };
        var sources = offered.Sources.Union([offered.Path]).ToList();
        var digests = digest.Of(archive, sources.Select(source => source[offered.Path.Length..].TrimStart('/')));
        return sources.Zip(digests.Select(bytes => ByteString.CopyFrom(bytes))).ToDictionary();
    }

    /// <summary>Lets the servers tell a chown of a single writable file from an edit, and from another checkout.
    /// </summary>
    public static void DescribeFile(OfferedPath offered, byte[] archive, string project)
    {
        const uint groupAndOthersWrite = 0x12;
        var (_, entry, chosen) = ChosenAccess.List(archive).Single();
        var (_, content, mode, _) = ArchiveListing.Of(archive).Single();
        // People take such a file over with a chown to themselves, which leaves no mark.
        var isOfRoot = entry.Uid == 0 && TopOf(project).Uid != 0;
        var text = FormattableString.Invariant($"{content} {mode | groupAndOthersWrite} {isOfRoot}");
        offered.SourceDigests[offered.Path] = ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        offered.HasChosenAccess = chosen is not null;
    }

    public static TarEntry TopOf(string project) =>
        LocalEntries.Walk(LocalEntries.At(new ProjectLinks(project).Follow(project)), ".").First().Entry;

    private static IEnumerable<(FileSystemInfo File, TarEntry Entry)> List(string path, string project, bool withGit)
    {
        var links = new ProjectLinks(project);
        var (top, bytes, count) = (LocalEntries.At(links.Follow(path)), 0L, 0);
        var skipped = !withGit && Path.GetRelativePath(path, project) == "." ? ".git" : null;
        var all = LocalEntries.Walk(top, top is DirectoryInfo ? "." : "file", name => name != skipped);
        foreach (var (file, entry) in all.Where(found => found.Entry.DisplayName != skipped))
        {
            CheckLimits(bytes += entry.Size, ++count);
            GitLogins.Refuse(file);
            if (entry.Kind == TarEntryKind.SymbolicLink)
                links.Follow(file.FullName);
            yield return (file, WithoutTime(entry));
        }
    }

    private static void CheckLimits(long bytes, int count)
    {
        if (bytes > FileLimits.BytesMost)
            throw new IOException($"it has more than {Amount.Bytes(FileLimits.BytesMost)}, which is the limit");
        if (count > FileLimits.EntriesMost)
            throw new IOException($"it has more than {FileLimits.EntriesMost} files, which is the limit");
    }

    // Owners and modes stay, because a container sees them in a bind mount of Docker, too.
    private static TarEntry WithoutTime(TarEntry entry) => new()
    {
        Kind = entry.Kind, Name = entry.Name, LinkName = entry.LinkName, Mode = entry.Mode, Uid = entry.Uid,
        Gid = entry.Gid, Size = entry.Size, ModifiedSeconds = 0,
    };
}
