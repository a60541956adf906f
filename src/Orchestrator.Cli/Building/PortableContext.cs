using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.BuildContexts;
using Orchestrator.Cli.LocalFiles;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Model;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.Building;

/// <summary>Lists the files of a build context on other systems than Linux. It reads all of them for each build,
/// because .NET does not tell whether a file was replaced.</summary>
internal static class PortableContext
{
    private const uint RegularMode = 0x8000, DirectoryMode = 0x4000, LinkMode = 0xa000;

    public static ContextSource Read(string path, IgnoreRules rules, WantedPaths wanted)
    {
        var top = new DirectoryInfo(path);
        var root = top.ResolveLinkTarget(returnFinalTarget: true) ?? top;
        var files = List(root, rules, wanted).Select(found => Describe(found.File, found.Entry)).ToList();
        var contents = files.Where(file => !file.Digest.IsEmpty).DistinctBy(file => file.Digest)
            .ToDictionary(file => file.Digest, file => new ContentPlace(file.Path.ToByteArray(), 0, file.Size));
        return new(files, contents, place => File.OpenHandle(
            Path.Combine(root.FullName, System.Text.Encoding.UTF8.GetString(place.Path)), share: FileShare.ReadWrite));
    }

    // An ignored directory is listed if an exception in the ignore file includes a file in it.
    private static IEnumerable<(FileSystemInfo File, TarEntry Entry)> List(
        FileSystemInfo root, IgnoreRules rules, WantedPaths wanted)
    {
        var matches = new Dictionary<string, IgnoreMatch>(StringComparer.Ordinal);
        bool IsIgnored(string name) =>
            (matches[name] = rules.Check(name, matches.GetValueOrDefault(ParentOf(name)))).IsIgnored;
        var all = LocalEntries
            .Walk(root, ".", name => name == "."
                || (wanted.Reaches(name, isFile: false) && (!IsIgnored(name) || rules.HasExceptionsBelow(name))))
            .Skip(1).Where(f => wanted.Reaches(f.Entry.DisplayName, f.Entry.Kind == TarEntryKind.Regular)).ToList();
        var kept = new HashSet<string>(StringComparer.Ordinal);
        foreach (var name in all.Select(found => found.Entry.DisplayName).Where(name => !IsIgnored(name)))
            for (var part = name; part.Length > 0 && kept.Add(part);)
                part = ParentOf(part);
        return all.Where(found => kept.Contains(found.Entry.DisplayName));
    }

    private static string ParentOf(string name) => name[..Math.Max(0, name.LastIndexOf('/'))];

    private static ContextFile Describe(FileSystemInfo file, TarEntry entry) => new()
    {
        Path = ByteString.CopyFrom(entry.Name),
        Link = ByteString.CopyFrom(entry.LinkName),
        Mode = entry.Mode | entry.Kind switch
        {
            TarEntryKind.Directory => DirectoryMode,
            TarEntryKind.SymbolicLink => LinkMode,
            _ => RegularMode,
        },
        ModifiedNs = entry.ModifiedSeconds * 1_000_000_000,
        Size = entry.Size,
        Digest = entry.Kind == TarEntryKind.Regular ? DigestOf(file.FullName, entry.Size) : ByteString.Empty,
    };

    private static ByteString DigestOf(string path, long size)
    {
        using var file = size == 0 ? Stream.Null : File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return ByteString.CopyFrom(SHA256.HashData(file));
    }
}
