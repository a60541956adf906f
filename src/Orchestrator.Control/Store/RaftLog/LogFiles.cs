using System.Buffers.Binary;
using Orchestrator.Linux;

namespace Orchestrator.Control.Store.RaftLog;

/// <summary>
/// The files of the Raft log, for one thread. The data pages have the entries, and the metadata pages say where each
/// one is. The checkpoint names the last entry with metadata. Later entries are the tail, and have only their headers.
/// </summary>
internal sealed class LogFiles(string directory) : IDisposable
{
    public const int DataPageSize = 4 << 20;
    private const int MetadataPageSize = 4096, MaxPayloadBytes = DataPageSize;
    private const int CheckpointSize = 20, CheckpointVersion = 1;

    public Pages Data { get; } = new Pages(Path.Combine(directory, "data"), DataPageSize);

    public Pages Metadata { get; } = new Pages(Path.Combine(directory, "metadata"), MetadataPageSize);

    public string CheckpointFile => Path.Combine(directory, "checkpoint");

    public void CreateMissing()
    {
        DurableFile.MakeDirectory(Path.Combine(directory, "data"));
        DurableFile.MakeDirectory(Path.Combine(directory, "metadata"));
        if (ReadCheckpoint() is null)
            WriteCheckpoint(0, 0);
        DurableFile.FlushDirectory(directory);
    }

    /// <summary>
    /// Returns the indexes of a committed entry and of the last entry with metadata. Returns null if the log has
    /// written nothing yet or the file was emptied.
    /// </summary>
    /// <exception cref="DamagedDataException">The file has an invalid format.</exception>
    public (long Committed, long Last)? ReadCheckpoint()
    {
        var bytes = File.Exists(CheckpointFile) ? File.ReadAllBytes(CheckpointFile) : [];
        if (bytes.Length == 0)
            return null;
        if (bytes.Length != CheckpointSize || BinaryPrimitives.ReadInt32LittleEndian(bytes) != CheckpointVersion)
            throw new DamagedDataException(
                CheckpointFile, $"expected {CheckpointSize} bytes of format {CheckpointVersion}");
        var committed = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(4));
        var last = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(12));
        if (committed < 0 || committed > last)
            throw new DamagedDataException(
                CheckpointFile, $"entry {committed} cannot be committed in a log that ends at {last}");
        return (committed, last);
    }

    public void WriteCheckpoint(long committed, long last)
    {
        var bytes = new byte[CheckpointSize];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, CheckpointVersion);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(4), Math.Min(committed, last));
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(12), last);
        using var file = File.OpenHandle(
            CheckpointFile, FileMode.OpenOrCreate, FileAccess.Write, options: FileOptions.WriteThrough);
        RandomAccess.Write(file, bytes, 0);
    }

    /// <summary>Reads the metadata of an entry. <see cref="ReadPayload"/> checks it.</summary>
    /// <exception cref="DamagedDataException">The entry is missing.</exception>
    public EntryPlace ReadPlace(long index)
    {
        Span<byte> metadata = stackalloc byte[EntryPlace.MetadataSize];
        if (index > long.MaxValue / metadata.Length || !Metadata.TryRead(index * metadata.Length, metadata))
            throw new DamagedDataException(MetadataPageOf(index), $"entry {index} is not in it");
        return EntryPlace.Parse(index, metadata);
    }

    /// <exception cref="DamagedDataException">The entry is missing or damaged.</exception>
    public byte[] ReadPayload(EntryPlace place)
    {
        var index = place.Index;
        if (place.Length is < 0 or > MaxPayloadBytes || place.Offset < 0)
            throw new DamagedDataException(
                MetadataPageOf(index), $"at byte {place.Offset}, entry {index} claims to have {place.Length} bytes");
        var payload = new byte[place.Length];
        if (!Data.TryRead(place.Offset, payload))
            throw new DamagedDataException(Data.PathAt(place.Offset), $"the data of entry {index} is not in it");
        if (place.ChecksumOf(payload) != place.Checksum)
            throw new DamagedDataException(Data.PathAt(place.Offset),
                $"the checksum of entry {index} is wrong, or {MetadataPageOf(index)} is damaged");
        return payload;
    }

    /// <summary>True if the entry has metadata and is undamaged.</summary>
    public bool Holds(long index) => Undamaged(() => ReadPlace(index)) is not null;

    /// <summary>Returns the complete entries after the checkpoint's last one.</summary>
    public List<EntryPlace> ReadTail(long checkpointed)
    {
        var tail = new List<EntryPlace>();
        var last = Undamaged(() => ReadPlace(checkpointed));
        while (last is not null && ReadNext(last) is { } next)
            tail.Add(last = next);
        return tail;
    }

    /// <summary>Writes entries of the tail again. After a failed flush, the kernel returns bytes that the disk lacks,
    /// and another flush would not write them.</summary>
    public void Rewrite(IReadOnlyList<EntryPlace> tail)
    {
        if (tail.Count == 0)
            return;
        var start = tail[0].Offset - EntryPlace.HeaderSize;
        var records = new byte[tail[^1].End - start];
        foreach (var place in tail)
            place.WriteRecord(records.AsSpan((int)(place.Offset - tail[0].Offset)), ReadPayload(place));
        Data.Write(start, records);
    }

    public void Dispose()
    {
        Data.Dispose();
        Metadata.Dispose();
    }

    private string MetadataPageOf(long index) => Metadata.PathAt(index * EntryPlace.MetadataSize);

    private EntryPlace? ReadNext(EntryPlace last)
    {
        Span<byte> header = stackalloc byte[EntryPlace.HeaderSize];
        return Data.TryRead(last.End, header) && last.ParseNext(header) is { } next ? Undamaged(() => next) : null;
    }

    private EntryPlace? Undamaged(Func<EntryPlace> read)
    {
        try
        {
            var place = read();
            ReadPayload(place);
            return place;
        }
        catch (DamagedDataException)
        {
            return null;
        }
    }
}
