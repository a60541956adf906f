using System.Diagnostics;
using System.Text;
using Orchestrator.Oci.Archives;
using Xunit;

namespace Orchestrator.Tests.Oci;

/// <summary>Feeds damaged archives of GNU tar to the readers. The checksums of the headers are corrected, because the
/// readers would otherwise refuse nearly all archives at once.</summary>
public sealed class TarFuzzTests : IDisposable
{
    private const int Block = 512, ChecksumAt = 148, ExpandedMost = 1 << 18;

    private static readonly byte[][] s_pieces =
    [
        .. "77777777777|99999999999999999999|-1|0|\0\0\0\0| |\n|=|,|.|x|L|S".Split('|').Select(Encoding.ASCII.GetBytes),
        [0x80, 0, 0, 0, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff], [.. Enumerable.Repeat((byte)0xff, 12)],
    ];

    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("orc-fuzz-");

    public void Dispose() => _files.Delete(recursive: true);

    [Theory]
    [InlineData(1, "--format=gnu")]
    [InlineData(2, "--format=posix --sparse-version=0.0")]
    [InlineData(3, "--format=posix --sparse-version=0.1")]
    [InlineData(4, "--format=posix --sparse-version=1.0")]
    public void Damaged_archives_are_read_or_refused(int seed, string format)
    {
        var (random, whole) = (new Random(seed), Pack(format));
        Assert.Equal(3, Read(whole));
        var places = Enumerable.Range(0, whole.Length).Where(i => whole[i] != 0).ToArray();
        var headers = Enumerable.Range(0, whole.Length / Block).Select(block => block * Block)
            .Where(at => whole.AsSpan(at + 257).StartsWith("ustar"u8)).ToArray();
        for (var i = 0; i < 3000; i++)
        {
            var tar = whole.ToArray();
            for (var changes = random.Next(1, 4); changes > 0; changes--)
                s_pieces[random.Next(s_pieces.Length)].CopyTo(tar, places[random.Next(places.Length)]);
            foreach (var at in headers)
                CorrectChecksum(tar.AsSpan(at, Block));
            var failure = Record.Exception(() => Read(i % 10 == 0 ? tar[..random.Next(tar.Length)] : tar));
            Assert.True(failure is null or InvalidDataException, $"archive {i}: {failure}");
        }
    }

    private static int Read(byte[] tar)
    {
        var (reader, entries) = (new TarReader(new MemoryStream(tar)), 0);
        for (; reader.Next() is not null; entries++)
            while (reader.ReadData().Length > 0)
                continue;
        using var dense = new DenseTarStream(new MemoryStream(tar));
        var buffer = new byte[16 << 10];
        for (var total = 0; total < ExpandedMost && dense.Read(buffer) is var read and > 0;)
            total += read;
        return entries;
    }

    private static void CorrectChecksum(Span<byte> header)
    {
        header.Slice(ChecksumAt, 8).Fill((byte)' ');
        var sum = Convert.ToString(header.ToArray().Sum(b => b), 8).PadLeft(6, '0');
        Encoding.ASCII.GetBytes(sum + "\0").CopyTo(header[ChecksumAt..]);
    }

    private byte[] Pack(string format)
    {
        var longName = new string('n', 150);
        File.WriteAllText(Path.Combine(_files.FullName, longName), "text");
        File.CreateSymbolicLink(Path.Combine(_files.FullName, "link"), longName);
        using (var sparse = File.OpenHandle(Path.Combine(_files.FullName, "sparse"), FileMode.Create, FileAccess.Write))
            for (var part = 1; part <= 6; part++)
                RandomAccess.Write(sparse, "data"u8, part * 16_384L);
        var times = format.Contains("posix") ? "--pax-option=delete=atime,delete=ctime,exthdr.name=x" : "";
        var arguments = $"{format} {times} --mtime=@1000 --owner=:7 --group=:8 -S -cf - sparse link {longName}";
        using var tar = Process.Start(new ProcessStartInfo("tar", arguments)
        {
            RedirectStandardOutput = true, WorkingDirectory = _files.FullName,
        })!;
        var output = new MemoryStream();
        tar.StandardOutput.BaseStream.CopyTo(output);
        tar.WaitForExit();
        return output.ToArray();
    }
}
