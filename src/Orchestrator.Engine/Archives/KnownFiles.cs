using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Archives;

/// <summary>Finds the files that the last backup has already. A key is a hash of a file's path, inode, size and times.
/// It includes the change time (ctime), which no program can set.</summary>
/// <param name="keys">The keys of the last backup.</param>
/// <param name="quietSince">Only files that have not changed since then get a key. The caller must flush the files
/// after this time and before it reads them, so that each later write gives a file another change time.</param>
/// <param name="maxKeys">If there are more files, only the largest ones get a key.</param>
public sealed class KnownFiles(IReadOnlySet<UInt128> keys, DateTimeOffset quietSince, int maxKeys)
{
    /// <summary>The coarsest file systems count their times in steps of this length.</summary>
    public static readonly TimeSpan TimeStep = TimeSpan.FromSeconds(2);

    private readonly long _quietSinceNs = (quietSince - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    /// <summary>Returns an index of the files that are not known.</summary>
    internal TreeIndex ReadUnknown(string directory)
    {
        var all = TreeIndex.Read(directory);
        return List(all).WithoutKnown(all);
    }

    /// <summary>Lists a directory that is read without a copy.</summary>
    internal TreeListing ListInPlace(string directory)
    {
        DurableFile.FlushFileSystem(WholeTree.Split(directory).Directory);
        // Programs of the machine may use the path of a bind mount.
        return List(TreeIndex.Read(directory)) with { MayLackFiles = true };
    }

    internal TreeListing List(TreeIndex index)
    {
        var minSize = FindMinSize(index);
        var files = new List<ListedFile>(index.Count);
        var firstNames = new Dictionary<(ulong Device, ulong Inode), string>();
        var unknownInodes = new HashSet<(ulong Device, ulong Inode)>();
        foreach (var (path, mark) in index.Files)
        {
            var inode = (mark.Device, mark.Inode);
            var isLinked = mark is { Kind: FileKind.Regular, Links: > 1 };
            var firstName = !isLinked || firstNames.TryAdd(inode, path) ? "" : firstNames[inode];
            var key = IsQuiet(mark) && mark.Size >= minSize ? KeyOf(path, firstName, mark) : 0;
            files.Add(new ListedFile(path, mark.Kind, key, key != 0 && keys.Contains(key)));
            if (isLinked && !files[^1].IsKnown)
                unknownInodes.Add(inode);
        }
        // The entry of a hard link refers to the file's first name, so all names are left out or none.
        foreach (var (position, (_, mark)) in unknownInodes.Count > 0 ? index.Files.Index() : [])
            if (unknownInodes.Contains((mark.Device, mark.Inode)))
                files[position] = files[position] with { IsKnown = false };
        return new TreeListing(files, index.AllocatedBytes);
    }

    private bool IsQuiet(FileMark mark) => mark.Kind == FileKind.Regular && mark.ChangedNs < _quietSinceNs;

    private ulong FindMinSize(TreeIndex index) => index.Count <= maxKeys ? 0
        : index.Files.Where(file => IsQuiet(file.Value)).Select(file => file.Value.Size + 1).OrderDescending()
            .ElementAtOrDefault(maxKeys);

    // The device is left out, because its number differs in a snapshot and after a boot.
    private static UInt128 KeyOf(string path, string firstName, FileMark mark)
    {
        ReadOnlySpan<long> numbers = [(long)mark.Inode, mark.Links, (long)mark.Size, mark.ModifiedNs, mark.ChangedNs];
        ReadOnlySpan<byte> all = [.. MemoryMarshal.AsBytes(numbers), .. ByteName.ToBytes($"{path}\0{firstName}")];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(all, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }
}
