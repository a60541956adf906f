using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Orchestrator.Compose;
using Orchestrator.Compose.Texts;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Control.ProjectFiles;

/// <summary>Packs the files that the services of a text mount, as `orc apply` packs those of a directory.</summary>
internal static class TextOffer
{
    private const uint Readable = 0x1a4, Executable = 0x1ed;

    /// <returns>Null if the services mount no path of the project.</returns>
    public static ProjectOffer? Of(TextProject project)
    {
        var paths = project.Loaded.ProjectPaths.Where(path => !project.Borrows(path)).ToDictionary(path => path.Source);
        var kinds = paths.ToDictionary(path => path.Key, path => KindOf(project, path.Value));
        var offer = new ProjectOffer { Paths = { PathGrouping.Of(project.Loaded.Spec!, kinds) } };
        foreach (var offered in offer.Paths.Take(FileLimits.PathsMost))
        {
            var room = FileLimits.AllSmallBytesMost - offer.Paths.Sum(other => other.Archive.Length);
            Fill(offered, project, paths[offered.Path], room);
        }
        return paths.Count > 0 ? offer : null;
    }

    /// <summary>Returns the read-only copies in the directories of texts. They are private for every caller, so that
    /// the edits of an owner and of a deployer do not replace each other's replicas.</summary>
    public static HashSet<string> FindCopies(ProjectOffer? offer) =>
    [
        .. from path in offer?.Paths ?? []
           where PrivateFiles.IsReadOnly(path.Delivery) && DataPaths.IsWithin(path.Path, DataPaths.TextRoot)
           where !path.Digest.IsEmpty
           select path.Path,
    ];

    private static LocalKind KindOf(TextProject project, ProjectPath path) => project.FilesAt(path) switch
    {
        [] => LocalKind.Missing,
        [var file] when file.Key == path.Local => LocalKind.File,
        _ => LocalKind.Directory,
    };

    private static void Fill(OfferedPath offered, TextProject project, ProjectPath path, int room)
    {
        var (files, kind) = (project.FilesAt(path), KindOf(project, path));
        var isWritable = offered.Delivery == Delivery.WritableDirectory;
        var archive = Pack(
            kind == LocalKind.File ? [("file", files[0].Value)] : ListDirectory(path.Local, files),
            isWritable ? FileSenders.Text : FileSenders.Unknown);
        offered.Place = path.Place;
        if (archive.Length > Math.Min(room, FileLimits.SmallBytesMost))
        {
            offered.Problem = $"a text can bring {Amount.Bytes(FileLimits.SmallBytesMost)} for each mount and "
                + $"{Amount.Bytes(FileLimits.AllSmallBytesMost)} for all; larger files need `configs` or `orc apply`";
            return;
        }
        if (isWritable)
            DirectoryListing.Add(offered, DirectoryListing.Of(ArchiveListing.Of(archive)), int.MaxValue);
        if (kind != LocalKind.Missing)
            Add(offered, archive);
        else if (isWritable)
            offered.EmptyArchive = ByteString.CopyFrom(archive);
    }

    private static void Add(OfferedPath offered, byte[] archive)
    {
        offered.Archive = ByteString.CopyFrom(archive);
        offered.Digest = ByteString.CopyFrom(SHA256.HashData(archive));
        offered.HasCipherText = CipherText.IsIn(archive);
    }

    /// <returns>The entries, of which directories have no text.</returns>
    private static IEnumerable<(string, string?)> ListDirectory(
        string directory, IEnumerable<KeyValuePair<string, string>> files)
    {
        var entries = new SortedDictionary<string, string?>(StringComparer.Ordinal);
        foreach (var (path, text) in files.Where(file => file.Key != directory))
        {
            var name = Path.GetRelativePath(directory, path);
            entries.TryAdd(name, text);
            while (Path.GetDirectoryName(name) is { Length: > 0 } parent)
                entries[name = parent] = null;
        }
        return entries.Select(entry => (entry.Key, entry.Value)).Prepend((".", null));
    }

    private static byte[] Pack(IEnumerable<(string Name, string? Text)> entries, uint sender)
    {
        using var tar = new MemoryStream();
        var writer = new TarWriter(tar);
        foreach (var (name, text) in entries)
        {
            var bytes = Encoding.UTF8.GetBytes(text ?? "");
            var entry = new TarEntry
            {
                Kind = text is null ? TarEntryKind.Directory : TarEntryKind.Regular, Size = bytes.Length,
                Name = Encoding.UTF8.GetBytes(name), LinkName = [], Uid = 0, Gid = 0, ModifiedSeconds = 0,
                Mode = text is null or ['#', '!', ..] ? Executable : Readable,
            };
            writer.Add(ArchiveListing.WithSender(entry, sender));
            if (bytes.Length > 0)
                writer.WriteData(bytes);
        }
        writer.Finish();
        return tar.ToArray();
    }
}
