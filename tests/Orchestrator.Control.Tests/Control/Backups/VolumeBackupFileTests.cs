using CsCheck;
using Orchestrator.Backups;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class VolumeBackupFileTests
{
    private const string Password = "correct horse";

    [Fact]
    public Task Any_pieces_are_read_back() => Gen.Int[0, 200_000].Array[0, 6].Seeded().SampleAsync(async sizes =>
    {
        var pieces = sizes.Select(Noise).ToArray();
        var file = new MemoryStream();
        await WriteAsync(pieces.Select(p => (ReadOnlyMemory<byte>)p).ToAsyncEnumerable(), file);
        Assert.Equal(pieces.SelectMany(p => p), Read(file.ToArray()));
    }, iter: 3);

    [Fact]
    public async Task A_cut_or_changed_file_and_a_wrong_password_are_noticed()
    {
        var file = new MemoryStream();
        await WriteAsync(new ReadOnlyMemory<byte>[] { Noise(200_000) }.ToAsyncEnumerable(), file);
        var whole = file.ToArray();
        const int FirstPartEnd = 8 + 16 + 4 + EncryptionKey.PartBytes + EncryptionKey.TagBytes;
        foreach (var length in new[] { 5, FirstPartEnd, whole.Length - 1 })
            Assert.Throws<InvalidDataException>(() => Read(whole[..length]));
        Assert.Throws<InvalidDataException>(() => VolumeBackupFile.Open(new MemoryStream(whole), "wrong horse"));
        whole[150_000] ^= 1;
        Assert.Throws<InvalidDataException>(() => Read(whole));
    }

    [Fact]
    public async Task A_file_whose_source_has_failed_has_no_end()
    {
        var file = new MemoryStream();
        await Assert.ThrowsAsync<TimeoutException>(() => WriteAsync(FailAfter(Noise(200_000)), file));
        Assert.Contains("its end is missing", Assert.Throws<InvalidDataException>(() => Read(file.ToArray())).Message);
    }

    internal static byte[] Noise(int size)
    {
        var bytes = new byte[size];
        new Random(size).NextBytes(bytes);
        return bytes;
    }

    internal static async IAsyncEnumerable<ReadOnlyMemory<byte>> FailAfter(params byte[][] pieces)
    {
        foreach (var piece in pieces)
            yield return piece;
        await Task.Yield();
        throw new TimeoutException();
    }

    private static async Task WriteAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> tar, MemoryStream file)
    {
        var head = new BackupHead { Volume = "shop_data" };
        await foreach (var piece in VolumeBackupFile.WriteAsync(head, Password, tar, CancellationToken.None))
            file.Write(piece.Span);
    }

    private static byte[] Read(byte[] file)
    {
        using var backup = VolumeBackupFile.Open(new MemoryStream(file), Password);
        Assert.Equal("shop_data", backup.Head.Volume);
        var tar = new MemoryStream();
        backup.Tar.CopyTo(tar);
        return tar.ToArray();
    }
}
