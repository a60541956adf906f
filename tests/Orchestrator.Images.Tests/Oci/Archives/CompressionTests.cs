using Orchestrator.Oci.Archives;
using Xunit;

namespace Orchestrator.Tests.Oci.Archives;

public sealed class CompressionTests
{
    [Fact]
    public void A_zstd_window_of_512_MiB_is_accepted() => Assert.Equal("x", Read(windowLog: 29));

    [Fact]
    public void A_larger_zstd_window_is_named() => Assert.Contains(
        "512 MiB", Assert.Throws<InvalidDataException>(() => Read(windowLog: 30)).Message, StringComparison.Ordinal);

    // The frame has no content size, and one last block with one uncompressed byte (RFC 8878).
    private static string Read(int windowLog)
    {
        byte[] frame = [0x28, 0xb5, 0x2f, 0xfd, 0, (byte)((windowLog - 10) << 3), 9, 0, 0, (byte)'x'];
        using var reader = new StreamReader(Compression.Decompress(new MemoryStream(frame)));
        return reader.ReadToEnd();
    }
}
