using System.Diagnostics;
using CsCheck;
using Orchestrator.Oci.Archives;
using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class TarWriterTests
{
    private static readonly Gen<byte[]> s_name =
        Gen.Byte[1, 255].Array[1, 300].Select(n => (byte[])[(byte)'f', .. n, (byte)'x']);

    private static readonly Gen<TarEntry> s_entry = Gen.Select(
        s_name, Gen.Enum<TarEntryKind>(), Gen.UInt[0, uint.MaxValue - 1], Gen.UInt[0, uint.MaxValue - 1],
        Gen.Long[-(1L << 40), 1L << 40], Gen.UInt[0, 999_999_999], Gen.Byte.Array[0, 2000], Gen.UInt[0, 0xFFF])
        .Select((name, kind, uid, gid, seconds, nanoseconds, bytes, mode) => new TarEntry
        {
            Kind = kind,
            Name = kind == TarEntryKind.Directory ? [.. name, (byte)'/'] : name,
            LinkName = kind is TarEntryKind.HardLink or TarEntryKind.SymbolicLink ? [.. name, (byte)'l'] : [],
            Mode = mode,
            Uid = uid,
            Gid = gid,
            ModifiedSeconds = seconds,
            ModifiedNanoseconds = nanoseconds,
            Size = kind == TarEntryKind.Regular ? bytes.Length : 0,
            DeviceMajor = kind is TarEntryKind.BlockDevice or TarEntryKind.CharacterDevice ? mode : 0,
            DeviceMinor = kind is TarEntryKind.BlockDevice or TarEntryKind.CharacterDevice ? uid & 0xFFFFF : 0,
            ExtendedAttributes = bytes.Length % 2 == 0 ? [] : [("security.capability", bytes), ("user.empty", [])],
        });

    [Fact]
    public void Every_entry_is_read_back() => s_entry.Array[0, 5].Seeded().Sample(entries =>
    {
        var tar = new MemoryStream();
        var writer = new TarWriter(tar);
        foreach (var entry in entries)
        {
            writer.Add(entry);
            writer.WriteData(new byte[entry.Size]);
        }
        writer.Finish();
        tar.Position = 0;
        var reader = new TarReader(tar);
        foreach (var entry in entries)
            Assert.Equivalent(entry, reader.Next(), strict: true);
        Assert.Null(reader.Next());
    }, iter: 300);

    [Fact]
    public void A_size_over_8_gib_is_kept()
    {
        var tar = new MemoryStream();
        new TarWriter(tar).Add(File("large", 20L << 30));
        tar.Position = 0;
        Assert.Equal(20L << 30, new TarReader(tar).Next()!.Size);
    }

    [Fact]
    public async Task Gnu_tar_reads_the_archive()
    {
        var path = Path.GetTempFileName();
        try
        {
            await using (var file = System.IO.File.Create(path))
            {
                var writer = new TarWriter(file);
                await writer.AddAsync(File(new string('n', 200), 3), new MemoryStream([1, 2, 3]), Stop);
                await writer.AddAsync(File("short", 0), new MemoryStream(), Stop);
                await writer.FinishAsync(Stop);
            }
            var list = new ProcessStartInfo("tar", ["-tf", path])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            using var tar = Process.Start(list)!;
            Assert.Equal($"{new string('n', 200)}\nshort\n", await tar.StandardOutput.ReadToEndAsync(Stop));
            Assert.Equal("", await tar.StandardError.ReadToEndAsync(Stop));
        }
        finally
        {
            System.IO.File.Delete(path);
        }
    }

    [Fact]
    public async Task Data_of_another_size_is_refused()
    {
        var writer = new TarWriter(new MemoryStream());
        Assert.Throws<InvalidOperationException>(() => writer.WriteData([1]));
        await Assert.ThrowsAsync<InvalidDataException>(
            () => writer.AddAsync(File("a", 2), new MemoryStream([1]), Stop));
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private static TarEntry File(string name, long size) => new()
    {
        Kind = TarEntryKind.Regular,
        Name = System.Text.Encoding.ASCII.GetBytes(name),
        LinkName = [],
        Mode = 0x1A4,
        Uid = 0,
        Gid = 0,
        ModifiedSeconds = 0,
        Size = size,
    };
}
