using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.Versioning;
using System.Text;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Cli.Building;

/// <summary>Remembers the digests of a directory's files, so that a second build reads only changed files. A file is
/// unchanged if its inode, size and times are the same.</summary>
[SupportedOSPlatform("linux")]
internal sealed class DigestCache
{
    private const int EntryBytes = 8 * 6 + 32;
    private const int FileBytesMax = 256 << 20;
    private const int OthersMax = 50_000;

    /// <summary>Digests of files that changed within this time are not kept. Such a file could change again and still
    /// have the same time.</summary>
    private static readonly TimeSpan s_settled = TimeSpan.FromSeconds(2);

    private static ReadOnlySpan<byte> Header => "orc-digests-1\n"u8;

    private readonly string? _path;
    private readonly Dictionary<UInt128, byte[]> _known = [];
    private readonly Dictionary<UInt128, byte[]> _used = [];
    private bool _isChanged;

    private readonly TimeProvider _time;

    private DigestCache(string? path, TimeProvider time) => (_path, _time) = (path, time);

    /// <param name="directory">The directory for caches; null for none.</param>
    /// <param name="context">The absolute path of the build context.</param>
    public static DigestCache Open(string? directory, string context, TimeProvider time)
    {
        var cache = new DigestCache(
            directory is null ? null : Path.Combine(directory, "contexts", NameOf(context)), time);
        cache.Load();
        return cache;
    }

    public byte[]? Find(in FileStatus status)
    {
        var key = Key(status);
        if (!_known.TryGetValue(key, out var entry)
            || !entry.AsSpan(0, EntryBytes - 32).SequenceEqual(Entry(status, default).AsSpan(0, EntryBytes - 32)))
            return null;
        _used[key] = entry;
        return entry[^32..];
    }

    public void Add(in FileStatus status, ReadOnlySpan<byte> digest)
    {
        var changed = DateTimeOffset.FromUnixTimeSeconds(Math.Max(status.ChangedSeconds, status.ModifiedSeconds));
        if (_time.GetUtcNow() - changed < s_settled)
            return;
        _known[Key(status)] = _used[Key(status)] = Entry(status, digest);
        _isChanged = true;
    }

    /// <summary>Saves the digests. Those of other files stay up to a limit, because other steps and builds may need
    /// them.</summary>
    public void Save()
    {
        if (_path is null || !_isChanged)
            return;
        _isChanged = false;
        var others = _known.Where(entry => !_used.ContainsKey(entry.Key)).Select(entry => entry.Value).Take(OthersMax);
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
            using var file = new AtomicFile(_path, AtomicFile.Usual, $"{_path}.{Environment.ProcessId}");
            var buffered = new BufferedStream(file.Content, 1 << 16);
            buffered.Write(Header);
            foreach (var entry in _used.Values.Concat(others))
                buffered.Write(entry);
            buffered.Flush();
            // After a crash, a part of an unflushed file could be zeros. These would be wrong digests, with which no
            // build succeeds.
            file.Commit();
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            // The next build computes the digests again.
        }
    }

    // Returns the file name for a context, by the hash FNV-1a. SHA-256 would need OpenSSL, which takes long to load. If
    // two contexts ever had the same hash, they would only overwrite each other's cache.
    private static string NameOf(string context)
    {
        var (hash, prime) = (new UInt128(0x6c62272e07bb0142, 0x62b821756295c58d), new UInt128(1 << 24, 0x13b));
        foreach (var value in Encoding.UTF8.GetBytes(context))
            hash = unchecked((hash ^ value) * prime);
        return hash.ToString("x32", CultureInfo.InvariantCulture);
    }

    private void Load()
    {
        try
        {
            if (_path is null || new FileInfo(_path) is not { Exists: true, Length: < FileBytesMax })
                return;
            var bytes = File.ReadAllBytes(_path);
            if (!bytes.AsSpan().StartsWith(Header) || (bytes.Length - Header.Length) % EntryBytes != 0)
                return;
            for (var at = Header.Length; at < bytes.Length; at += EntryBytes)
            {
                var entry = bytes[at..(at + EntryBytes)];
                _known[new UInt128(Number(entry, 0), Number(entry, 1))] = entry;
            }
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            return;
        }
    }

    private static ulong Number(byte[] entry, int index) =>
        BinaryPrimitives.ReadUInt64LittleEndian(entry.AsSpan(8 * index));

    private static UInt128 Key(in FileStatus status) => new(status.Device, status.Inode);

    private static byte[] Entry(in FileStatus status, ReadOnlySpan<byte> digest)
    {
        var entry = new byte[EntryBytes];
        ReadOnlySpan<ulong> numbers =
        [
            status.Device, status.Inode, status.Size,
            ((ulong)status.ModifiedSeconds * 1_000_000_000) + status.ModifiedNanoseconds,
            ((ulong)status.ChangedSeconds * 1_000_000_000) + status.ChangedNanoseconds, 0,
        ];
        for (var i = 0; i < numbers.Length; i++)
            BinaryPrimitives.WriteUInt64LittleEndian(entry.AsSpan(8 * i), numbers[i]);
        digest.CopyTo(entry.AsSpan(EntryBytes - 32));
        return entry;
    }
}
