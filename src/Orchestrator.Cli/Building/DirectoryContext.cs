using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Orchestrator.BuildContexts;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>Lists the files of a directory that a build may read. Links are listed as links and never
/// followed.</summary>
[SupportedOSPlatform("linux")]
internal sealed class DirectoryContext
{
    private const int FilesMax = 2_000_000;
    private const int DepthMax = 500;

    private readonly ByteDirectory _root;
    private readonly IgnoreRules _rules;
    private readonly WantedPaths _wanted;
    private readonly DigestCache _cache;
    private readonly List<ContextFile> _files = [];
    private readonly List<(ContextFile File, FileStatus Status)> _unread = [];

    private DirectoryContext(ByteDirectory root, IgnoreRules rules, WantedPaths wanted, DigestCache cache)
    {
        _root = root;
        _rules = rules;
        _wanted = wanted;
        _cache = cache;
    }

    /// <exception cref="LinuxException">A file cannot be read.</exception>
    public static ContextSource Read(string path, IgnoreRules rules, WantedPaths wanted, DigestCache cache)
    {
        using var directory = FileSystem.Open(path, OpenFlags.Directory);
        return Read(directory, rules, wanted, cache);
    }

    /// <exception cref="LinuxException">A file cannot be read.</exception>
    public static ContextSource Read(SafeFileHandle directory, IgnoreRules rules, WantedPaths wanted, DigestCache cache)
    {
        var root = ByteDirectory.Open(directory);
        var context = new DirectoryContext(root, rules, wanted, cache);
        context.AddEntries([], root, null, 0);
        context.ReadDigests();
        cache.Save();
        var contents = new Dictionary<ByteString, ContentPlace>();
        foreach (var file in context._files.Where(f => f.Digest.Length > 0))
            contents.TryAdd(file.Digest, new ContentPlace(file.Path.ToByteArray(), 0, file.Size));
        return new ContextSource(context._files, contents, context.Open);
    }

    private void AddEntries(byte[] prefix, ByteDirectory directory, IgnoreMatch? match, int depth)
    {
        if (depth > DepthMax)
            throw new RefusedException(
                $"the directories of the build context are nested more than {DepthMax} levels deep");
        var names = directory.List();
        names.Sort((a, b) => a.AsSpan().SequenceCompareTo(b));
        foreach (var name in names)
            if (directory.Status(name) is { } status)
                Add([.. prefix, .. name], name, directory, status, match, depth);
    }

    private void Add(
        byte[] path, byte[] name, ByteDirectory directory, FileStatus status, IgnoreMatch? above, int depth)
    {
        var isDirectory = status.Kind == FileKind.Directory;
        var shown = Encoding.UTF8.GetString(path);
        if (!_wanted.Reaches(shown, isFile: status.Kind == FileKind.Regular))
            return;
        var match = _rules.IsEmpty ? null : _rules.Check(shown, above);
        var isIgnored = match?.IsIgnored == true;
        if (isIgnored && !(isDirectory && _rules.HasExceptionsBelow(shown)))
            return;
        if (status.Kind is FileKind.Regular or FileKind.Directory or FileKind.SymbolicLink)
            _files.Add(Describe(path, name, directory, status));
        if (_files.Count > FilesMax)
            throw new RefusedException(
                $"the build context has more than {FilesMax} files; name the needed ones in .dockerignore");
        if (!isDirectory)
            return;
        var count = _files.Count;
        AddDirectory([.. path, (byte)'/'], directory.Below(name, FileKind.Directory), match, depth + 1);
        // Leave out an ignored directory, unless an exception in the ignore file includes a file in it.
        if (isIgnored && _files.Count == count)
            _files.RemoveAt(count - 1);
    }

    /// <param name="handle">The directory; null if it has just been removed.</param>
    private void AddDirectory(byte[] prefix, SafeFileHandle? handle, IgnoreMatch? match, int depth)
    {
        if (handle is null)
            return;
        using (handle)
        using (var directory = ByteDirectory.Open(handle))
            AddEntries(prefix, directory, match, depth);
    }

    private ContextFile Describe(byte[] path, byte[] name, ByteDirectory directory, FileStatus status)
    {
        var file = new ContextFile
        {
            Path = UnsafeByteOperations.UnsafeWrap(path),
            Mode = (uint)status.Kind | status.Permissions,
            ModifiedNs = (status.ModifiedSeconds * 1_000_000_000) + status.ModifiedNanoseconds,
        };
        if (status.Kind == FileKind.SymbolicLink)
            file.Link = UnsafeByteOperations.UnsafeWrap(directory.ReadLink(name));
        if (status.Kind != FileKind.Regular)
            return file;
        file.Size = (long)status.Size;
        if (_cache.Find(status) is { } digest)
            file.Digest = UnsafeByteOperations.UnsafeWrap(digest);
        else
            _unread.Add((file, status));
        return file;
    }

    private void ReadDigests()
    {
        var digests = new ConcurrentBag<(FileStatus Status, byte[] Digest)>();
        void Read((ContextFile File, FileStatus Status) unread)
        {
            using var file = Open(new ContentPlace(unread.File.Path.ToByteArray(), 0, 0));
            // Use the number of bytes that were hashed as the size. The file may have grown since it was listed.
            using var stream = new FileStream(file, FileAccess.Read, bufferSize: 0);
            var digest = SHA256.HashData(stream);
            unread.File.Size = stream.Position;
            unread.File.Digest = UnsafeByteOperations.UnsafeWrap(digest);
            if (stream.Position == (long)unread.Status.Size)
                digests.Add((unread.Status, digest));
        }

        try
        {
            Parallel.ForEach(_unread, Read);
        }
        catch (AggregateException several)
        {
            ExceptionDispatchInfo.Throw(several.InnerExceptions[0]);
        }
        foreach (var (status, digest) in digests)
            _cache.Add(status, digest);
    }

    private SafeFileHandle Open(ContentPlace place) => _root.Below(place.Path, FileKind.Regular)
        ?? throw new RefusedException($"{ContextPaths.Shown(place.Path)} was removed during the build; build again");
}
