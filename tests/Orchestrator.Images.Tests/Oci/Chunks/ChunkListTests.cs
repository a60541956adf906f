using CsCheck;
using Orchestrator.Oci;
using Orchestrator.Oci.Chunks;
using Xunit;

namespace Orchestrator.Tests.Oci.Chunks;

public sealed class ChunkListTests
{
    private const int Size = 3_000_000;

    [Fact]
    public void An_insertion_changes_only_the_chunks_near_it() =>
        Gen.Select(Gen.Int[1, 100], Gen.Int[0, Size], Gen.Byte.Array[1, 5000]).Seeded().Sample((seed, place, added) =>
        {
            var content = Content(seed);
            byte[] changed = [.. content.AsSpan(0, place), .. added, .. content.AsSpan(place)];

            var known = ChunksOf(content).Select(c => c.Hash).ToHashSet();
            var lacking = ChunksOf(changed).Where(c => !known.Contains(c.Hash)).ToList();

            Assert.InRange(lacking.Sum(c => c.Size), 1, 5 * ChunkList.ChunkSizeMax);
        }, iter: 30);

    [Fact]
    public void A_list_has_the_whole_content_in_its_order()
    {
        var content = Content(1);

        var chunks = ChunksOf(content);

        Assert.Equal(0, chunks[0].Offset);
        Assert.Equal(chunks.Skip(1).Select(c => c.Offset), chunks.SkipLast(1).Select(c => c.End));
        Assert.Equal(content.Length, chunks[^1].End);
        Assert.All(chunks, c => Assert.True(c.Fits(content.AsSpan((int)c.Offset, c.Size))));
        Assert.InRange(content.Length / chunks.Count, 40_000, 100_000);
    }

    [Fact]
    public void All_releases_cut_equal_content_at_the_same_places()
    {
        var list = Write(Content(7));

        Assert.Equal("2d06d3237879d600", Digest.Of(list).Hex[..16]);
    }

    [Fact]
    public void The_size_of_reads_has_no_effect()
    {
        var content = Content(2);
        using var list = new MemoryStream();

        ChunkList.Make(new ShortReads(content), list, CancellationToken.None);

        Assert.Equal(Write(content), list.ToArray());
    }

    [Fact]
    public void Damaged_lists_are_refused() =>
        Gen.Select(Gen.Int[0, 1000], Gen.Int[0, 500]).Seeded().Sample((place, missing) =>
        {
            var list = Write(Content(3));
            Assert.Null(ChunkList.Read(list, Size + 1));
            Assert.True(missing == 0 || ChunkList.Read(list.AsSpan(0, list.Length - missing), Size) is null);
            list[place % list.Length] ^= 0x40;
            // A wrong hash is found when the chunk is compared.
            var chunks = ChunkList.Read(list, Size);
            Assert.True(chunks is null || chunks.Sum(c => c.Size) == Size);
        }, iter: 30);

    internal static IReadOnlyList<BlobChunk> ChunksOf(byte[] content) =>
        ChunkList.Read(Write(content), content.Length)!;

    private static byte[] Write(byte[] content)
    {
        using var list = new MemoryStream();
        ChunkList.Make(new MemoryStream(content), list, CancellationToken.None);
        return list.ToArray();
    }

    private static byte[] Content(int seed)
    {
        var content = new byte[Size];
        new Random(seed).NextBytes(content);
        return content;
    }

    private sealed class ShortReads(byte[] content) : MemoryStream(content)
    {
        public override int Read(Span<byte> buffer) => base.Read(buffer[..Math.Min(buffer.Length, 1237)]);
    }
}
