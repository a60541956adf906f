using Orchestrator.Tests.Cli;
using Xunit;

namespace Orchestrator.Tests.Deploy;

/// <summary>Tests scripts/releasing/package.sh, and the install.sh of the archive.</summary>
[AfterGate]
public sealed class PackagingTests : IDisposable
{
    private readonly TestMachine _machine = new();

    [Theory]
    [InlineData("bash")]
    [InlineData("zsh")]
    [InlineData("fish")]
    public async Task The_packed_completions_are_those_that_orc_prints(string shell)
    {
        await using var cluster = await FakeCluster.StartAsync();
        var (_, output, _) = await cluster.OrcAsync(["completion", shell]);
        Assert.Equal(output, Manual.Read($"deploy/completions/orc.{shell}"));
    }

    [Theory]
    [InlineData("cp arm64/orcd amd64/", "orc is made for amd64, but orcd for arm64")]
    [InlineData("echo text >amd64/orc-runtime", "orc-runtime is no Linux program")]
    public async Task Programs_that_do_not_fit_are_not_packed(string change, string words)
    {
        _machine.AddPrograms("amd64");
        _machine.AddPrograms("arm64");
        var result = await _machine.RunAsync(
            $"{change}; PROGRAMS=$PWD/amd64 PACKAGES=$PWD/p $root/scripts/releasing/package.sh");
        Assert.Contains(words, result.Refused(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Packing_again_gives_the_same_files()
    {
        _machine.AddPrograms("arm64");
        (await _machine.RunAsync("""
            mkdir share; echo components >share/components.txt
            export PROGRAMS=$PWD/arm64 SHARED=$PWD/share VERSION=1.2.3-rc1 SOURCE_DATE_EPOCH=1000000000
            for packages in one two; do PACKAGES=$PWD/$packages $root/scripts/releasing/package.sh; done
            diff -r one two
            """)).Succeeded();
    }

    [Theory]
    [InlineData("aarch64", "2.34", "is made for x86_64, but this machine has aarch64")]
    [InlineData("x86_64", "2.31", "has glibc 2.31")]
    public async Task The_archive_refuses_a_machine_that_cannot_run_it(string processor, string glibc, string words)
    {
        _machine.Pretend(processor: processor);
        _machine.AddCommand("getconf", $"echo glibc {glibc}");
        var result = await _machine.RunAsync(
            $"PROGRAMS={_machine.AddPrograms("amd64")} PREFIX=$PWD/prefix $root/deploy/install.sh --client");
        Assert.Contains(words, result.Refused(), StringComparison.Ordinal);
        Assert.False(Directory.Exists(_machine.PathOf("prefix")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(64)]
    [InlineData(128)]
    public async Task A_full_disk_keeps_the_whole_earlier_release(int freeKilobytes)
    {
        using var disk = SmallDisk.Mount();
        _machine.Variables["DESTDIR"] = disk.Path;
        (await _machine.RunAsync($"""
            PROGRAMS={_machine.AddPrograms("amd64")} $root/deploy/install.sh
            cp -a $DESTDIR before; head -c {freeKilobytes}K /dev/zero >$DESTDIR/room
            """)).Succeeded();
        disk.Fill("other");

        var result = await _machine.RunAsync(
            $"rm $DESTDIR/room; PROGRAMS={_machine.AddPrograms("arm64")} $root/deploy/install.sh");

        Assert.Contains("No space left on device", result.Refused(), StringComparison.Ordinal);
        (await _machine.RunAsync("diff -r -x other before $DESTDIR")).Succeeded();
    }

    public void Dispose() => _machine.Dispose();
}
