using System.Formats.Tar;
using Orchestrator.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Upgrading;

public sealed class ReleaseArchiveTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-release-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void Files_lose_the_name_of_the_release_and_special_modes()
    {
        Unpack(PackedRelease.File("orchestrator-1/bin/orcd", "program", (UnixFileMode)0xFFF));
        var file = Path.Combine(_directory.FullName, "bin/orcd");
        Assert.Equal("program", File.ReadAllText(file));
        Assert.Equal((UnixFileMode)0b111_101_101, File.GetUnixFileMode(file));
    }

    [Theory]
    [InlineData("release/../../outside")]
    [InlineData("/etc/passwd")]
    [InlineData("release//bin")]
    [InlineData("release/./bin")]
    public void A_name_that_leads_out_is_refused(string name)
    {
        var refusal = Assert.Throws<UpgradeException>(() => Unpack(PackedRelease.File(name, "x")));
        Assert.Contains(name, refusal.Message, StringComparison.Ordinal);
        Assert.Empty(_directory.GetFileSystemInfos());
    }

    [Theory]
    [InlineData(TarEntryType.SymbolicLink)]
    [InlineData(TarEntryType.HardLink)]
    [InlineData(TarEntryType.Fifo)]
    public void Only_files_and_directories_are_unpacked(TarEntryType type)
    {
        var entry = new GnuTarEntry(type, "release/bin");
        if (type != TarEntryType.Fifo)
            entry.LinkName = "/etc";
        var refusal = Assert.Throws<UpgradeException>(() => Unpack(entry));
        Assert.Contains("release/bin", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Damaged_archives_are_refused_in_one_way()
    {
        var archive = PackedRelease.Of("1");
        var random = new Random(1);
        for (var i = 0; i < 300; i++)
        {
            var damaged = archive[..random.Next(archive.Length)];
            for (var j = random.Next(3); j > 0 && damaged.Length > 0; j--)
                damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            var target = _directory.CreateSubdirectory($"{i}").FullName;
            var thrown = Record.Exception(() => ReleaseArchive.Unpack(new MemoryStream(damaged), target));
            Assert.True(thrown is null or UpgradeException, $"{i}: {thrown}");
        }
    }

    private void Unpack(params TarEntry[] entries) =>
        ReleaseArchive.Unpack(new MemoryStream(PackedRelease.Pack(entries)), _directory.FullName);
}
