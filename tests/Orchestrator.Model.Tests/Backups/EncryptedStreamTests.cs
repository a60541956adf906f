using Orchestrator.Backups;
using Xunit;

namespace Orchestrator.Tests.Backups;

public sealed class EncryptedStreamTests : IDisposable
{
    private readonly EncryptionKey _key = new("password", new byte[EncryptionKey.SaltBytes]);

    public void Dispose() => _key.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(EncryptionKey.PartBytes)]
    [InlineData((2 * EncryptionKey.PartBytes) + 17)]
    public void The_content_is_read_as_it_was_written(int length)
    {
        var content = Content(length);
        Assert.Equal(content, Read(Write(content)));
    }

    [Fact]
    public void Every_changed_or_cut_stream_is_refused()
    {
        var encrypted = Write(Content((2 * EncryptionKey.PartBytes) + 17));
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var changed = (byte[])encrypted.Clone();
            changed[random.Next(changed.Length)] ^= (byte)(1 << random.Next(8));
            Assert.Throws<InvalidDataException>(() => Read(changed));
            Assert.Throws<InvalidDataException>(() => Read(encrypted[..random.Next(encrypted.Length)]));
        }
    }

    [Fact]
    public void A_stream_without_its_last_parts_is_refused()
    {
        const int part = 4 + EncryptionKey.PartBytes + EncryptionKey.TagBytes;
        Assert.Throws<InvalidDataException>(() => Read(Write(Content(2 * EncryptionKey.PartBytes))[..part]));
    }

    private static byte[] Content(int length)
    {
        var content = new byte[length];
        new Random(length).NextBytes(content);
        return content;
    }

    private byte[] Write(byte[] content)
    {
        using var output = new MemoryStream();
        using (var encrypted = new EncryptedStream(output, _key))
            encrypted.Write(content);
        return output.ToArray();
    }

    private byte[] Read(byte[] encrypted)
    {
        using var content = new MemoryStream();
        using var decrypted = new DecryptedStream(new MemoryStream(encrypted), _key);
        decrypted.CopyTo(content);
        return content.ToArray();
    }
}
