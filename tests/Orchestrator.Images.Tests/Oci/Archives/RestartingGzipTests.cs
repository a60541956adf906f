using System.IO.Compression;
using System.Text;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Tests.Oci.Chunks;
using Xunit;

namespace Orchestrator.Tests.Oci.Archives;

public sealed class RestartingGzipTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(5_000_000)]
    public async Task Readers_of_gzip_get_the_content_back(int size)
    {
        var content = Text(size);

        var compressed = await CompressAsync(content);

        using var plain = new MemoryStream();
        await using (var gzip = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress))
            await gzip.CopyToAsync(plain, TestContext.Current.CancellationToken);
        Assert.Equal(content, plain.ToArray());
        Assert.Equal(compressed, Compress(content));
        Assert.Equal(LayerCompression.Gzip, Compression.Detect(compressed));
    }

    [Fact]
    public void The_sizes_of_the_writes_do_not_change_the_result()
    {
        var text = System.Text.Encoding.ASCII.GetBytes(string.Join('\n', Enumerable.Range(0, 300_000)));
        Assert.Equal(Packed(text.Length), Packed(5000));

        byte[] Packed(int size)
        {
            using var packed = new MemoryStream();
            using (var gzip = new RestartingGzipStream(packed))
                foreach (var piece in text.Chunk(size))
                    gzip.Write(piece);
            return packed.ToArray();
        }
    }

    [Fact]
    public void A_small_change_leaves_nearly_all_compressed_chunks_equal()
    {
        var content = Text(20_000_000);
        var before = ChunkListTests.ChunksOf(Compress(content)).Select(c => c.Hash).ToHashSet();
        "changed"u8.CopyTo(content.AsSpan(9_000_000));

        var after = ChunkListTests.ChunksOf(Compress(content));

        var lacking = after.Where(c => !before.Contains(c.Hash)).Sum(c => c.Size);
        Assert.InRange(lacking, 1, 1_000_000);
        Assert.InRange(lacking, 1, after[^1].End / 4);
    }

    // Numbers compress to about a half.
    private static byte[] Text(int size)
    {
        var random = new Random(1);
        var text = new StringBuilder(size + 20);
        while (text.Length < size)
            text.Append(random.Next()).Append(' ');
        return Encoding.ASCII.GetBytes(text.ToString(0, size));
    }

    private static byte[] Compress(byte[] content)
    {
        using var to = new MemoryStream();
        using (var gzip = Compression.Compress(to, LayerCompression.Gzip))
            gzip.Write(content);
        return to.ToArray();
    }

    private static async Task<byte[]> CompressAsync(byte[] content)
    {
        using var to = new MemoryStream();
        await using (var gzip = Compression.Compress(to, LayerCompression.Gzip))
            await new MemoryStream(content).CopyToAsync(gzip, 100_000);
        return to.ToArray();
    }
}
