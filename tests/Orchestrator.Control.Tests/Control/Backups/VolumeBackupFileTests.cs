using CsCheck;
using Orchestrator.Backups;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class VolumeBackupFileTests
{
    private const string Password = "correct horse";
    private const int SharedBytes = 8 + EncryptionKey.SaltBytes, StartBytes = SharedBytes + EncryptionKey.FileSaltBytes;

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
        const int FirstPartEnd = StartBytes + 4 + EncryptionKey.PartBytes + EncryptionKey.TagBytes;
        foreach (var length in new[] { 5, 20, 40, FirstPartEnd, whole.Length - 1 })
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

    [Fact]
    public async Task Files_share_the_salt_of_the_password_but_not_their_key()
    {
        var (first, second) = (await WriteEmptyAsync(FormatLevel.Newest), await WriteEmptyAsync(FormatLevel.Newest));

        Assert.Equal(first[..SharedBytes], second[..SharedBytes]);
        Assert.NotEqual(first[StartBytes..], second[StartBytes..]);
        Assert.Empty(Read(second));
        Assert.Throws<InvalidDataException>(() => Read([.. first[..StartBytes], .. second[StartBytes..]]));
    }

    [Fact]
    public async Task A_cluster_with_an_earlier_server_writes_the_form_that_this_server_knows()
    {
        var file = await WriteEmptyAsync(FormatLevel.Eighth - 1);

        Assert.Equal("ORCVOLB\n"u8, file.AsSpan(0, 8));
        Assert.Empty(Read(file));
    }

    /// <summary>Node.js has made these files, so they fix both derivations apart from our code.</summary>
    [Theory]
    [InlineData("T1JDVk9MQgoAAQIDBAUGBwgJCgsMDQ4PGQAAAJCWCDrsWTvQK2Xr/dchXlanB0H9Cd98oNJ2A0MOYiVmr9JQjEZmpiQ6")]
    [InlineData("T1JDVk9MMgoAAQIDBAUGBwgJCgsMDQ4PICEiIyQlJicoKSorLC0uLzAxMjM0NTY3ODk6Ozw9Pj8ZAAAA"
        + "cwfxqm1o24LUGJGHqk/Ts/17/v69Ze36Pldq83bVNAaobFbCssRpHwg=")]
    public void Both_forms_are_known_and_read(string stored)
    {
        var file = Convert.FromBase64String(stored);

        Assert.True(VolumeBackupFile.IsOne(new MemoryStream(file)));
        Assert.Equal("tar"u8, Read(file));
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

    private static async Task WriteAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> tar, MemoryStream file, int level = FormatLevel.Newest)
    {
        var head = new BackupHead { Volume = "shop_data" };
        await foreach (var piece in VolumeBackupFile.WriteAsync(head, Password, level, tar, CancellationToken.None))
            file.Write(piece.Span);
    }

    private static async Task<byte[]> WriteEmptyAsync(int level)
    {
        var file = new MemoryStream();
        await WriteAsync(AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), file, level);
        return file.ToArray();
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
