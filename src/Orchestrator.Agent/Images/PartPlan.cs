using Orchestrator.Oci.Chunks;

namespace Orchestrator.Agent.Images;

/// <summary>Divides a blob into parts. It reads and changes no files.</summary>
internal static class PartPlan
{
    /// <summary>The largest size of a part. Parts are small, so that several nodes can send different parts of a blob
    /// at the same time.</summary>
    public const int PartSize = 4 << 20;

    private const int PieceSize = 128 << 10;

    // If fewer bytes than this are known between two missing chunks, fetch them, too. One longer request takes less
    // time than two requests.
    private const int GapMin = 256 << 10;

    // Copying only the missing chunks takes extra time, because each chunk is hashed. So do it only if this machine has
    // at least a sixteenth of the blob.
    private const int WorthyShare = 16;

    /// <summary>Divides the rest of a blob into parts from other nodes.</summary>
    /// <param name="start">The part before this position is complete.</param>
    /// <param name="size">The size of the blob.</param>
    public static IReadOnlyList<BlobPart> Whole(long start, long size)
    {
        var parts = new List<BlobPart>();
        for (; start < size; start += PartSize)
            parts.Add(new BlobPart([.. Pieces(start, Math.Min(start + PartSize, size))]));
        return parts;
    }

    /// <summary>Divides a blob into parts that this machine has in other blobs, and parts from other nodes.</summary>
    /// <param name="chunks">The chunks of the blob.</param>
    /// <param name="places">The chunks that this machine has.</param>
    /// <returns>Null if the machine has too little of the blob.</returns>
    public static IReadOnlyList<BlobPart>? Changed(
        IReadOnlyList<BlobChunk> chunks, IReadOnlyDictionary<ChunkHash, ChunkPlace> places)
    {
        var isHere = chunks.Select(c => places.ContainsKey(c.Hash!.Value)).ToArray();
        FillGaps(chunks, isHere);
        var known = chunks.Where((_, i) => isHere[i]).Sum(c => (long)c.Size);
        if (known < chunks[^1].End / WorthyShare)
            return null;
        var parts = new List<BlobPart>();
        for (var (start, end) = (0, 0); start < chunks.Count; start = end)
        {
            while (end < chunks.Count && isHere[end] == isHere[start]
                && chunks[end].End - chunks[start].Offset <= PartSize)
                end++;
            var pieces = chunks.Skip(start).Take(end - start).ToList();
            parts.Add(new BlobPart(pieces, isHere[start] ? [.. pieces.Select(p => places[p.Hash!.Value])] : null));
        }
        return parts;
    }

    /// <summary>Marks short runs of known chunks as missing if they are between missing ones. One longer request is
    /// faster than two short ones.</summary>
    private static void FillGaps(IReadOnlyList<BlobChunk> chunks, bool[] isHere)
    {
        for (var (start, end) = (0, 0); start < chunks.Count; start = end)
        {
            while (end < chunks.Count && isHere[end] == isHere[start])
                end++;
            if (isHere[start] && start > 0 && end < chunks.Count && chunks[end].Offset - chunks[start].Offset < GapMin)
                Array.Fill(isHere, false, start, end - start);
        }
    }

    private static IEnumerable<BlobChunk> Pieces(long start, long end)
    {
        for (; start < end; start += PieceSize)
            yield return new BlobChunk(start, (int)Math.Min(PieceSize, end - start));
    }
}
