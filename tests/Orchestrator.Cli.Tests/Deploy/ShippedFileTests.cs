using Xunit;

namespace Orchestrator.Tests.Deploy;

/// <summary>Checks what needs the programs as they ship, or a package registry.</summary>
[Slow(Part.Release)]
public sealed class ShippedFileTests : IDisposable
{
    private const string NeedsConda = "needs tools from conda-forge: scripts/conda.sh release";

    private readonly TestMachine _machine = new();

    [Theory]
    [InlineData("orc")]
    [InlineData("orcd")]
    public async Task No_symbol_is_newer_than_the_oldest_supported_glibc(string program)
    {
        var symbols = await _machine.RunAsync($"grep -aoE 'GLIBC_2[.0-9]+' {SourceTree.Programs}/{program}");
        var newest = symbols.Succeeded().TrimEnd().Split('\n').Max(symbol => Version.Parse(symbol["GLIBC_".Length..]));
        Assert.True(newest <= new Version(2, 34), $"{program} needs glibc {newest}");
    }

    [Theory]
    [InlineData("orc")]
    [InlineData("orcd")]
    public async Task The_programs_start_with_the_glibc_of_Red_Hat_9(string program)
    {
        var libraries = Path.Combine(SourceTree.Root, ".cache/sysroot_linux-64/x86_64-conda-linux-gnu/sysroot/lib64");
        Assert.SkipUnless(Directory.Exists(libraries), NeedsConda);
        var loader = $"{libraries}/ld-linux-x86-64.so.2 --library-path {libraries}";
        var file = Path.Combine(SourceTree.Programs, program);
        var output = (await _machine.RunAsync($"{loader} --list {file}; {loader} {file} --version")).Succeeded();
        Assert.Contains($"libc.so.6 => {libraries}/", output, StringComparison.Ordinal);
        Assert.Matches(@"\n\d+\.\d+\.\d+\n$", output);
    }

    [Fact]
    public async Task Actionlint_accepts_the_workflow()
    {
        var actionlint = Path.Combine(SourceTree.Root, ".cache/actionlint/bin/actionlint");
        Assert.SkipUnless(File.Exists(actionlint), NeedsConda);
        (await _machine.RunAsync($"{actionlint} $root/.github/workflows/*.yml")).Succeeded();
    }

    [Fact]
    public async Task The_components_are_those_that_ship()
    {
        var output = (await TestCommands.RunAsync(Path.Combine(SourceTree.Root, "scripts/releasing/components.sh"), []))
            .Succeeded();
        string[] shipped = [".NET runtime", "SQLite", "zlib", "glibc", "YamlDotNet", "MimeKit", "preact"];
        string[] tools = ["Grpc.Tools", "xunit.v3", "esbuild"];
        Assert.Equal(shipped, shipped.Concat(tools).Where(n => output.Contains($"\n{n} ", StringComparison.Ordinal)));
    }

    /// <summary>The script gets ready programs, because compiling takes a quarter of an hour. A stand-in for
    /// Microsoft's installer links the SDK of this machine.</summary>
    [Fact]
    public async Task One_command_installs_from_a_Git_URL_without_an_SDK_or_a_home()
    {
        var sdk = (await _machine.RunAsync("dirname $(readlink -f $(command -v dotnet))")).Succeeded().TrimEnd();
        _machine.WriteScript("installer", $"[ $2 = 10.0.4xx ] && mkdir -p $(dirname $4) && ln -s {sdk} $4");
        _machine.AddCommand("dotnet", "exit 1");
        _machine.Remove("micromamba");

        var result = await _machine.RunAsync($"""
            mkdir home; cp $root/install.sh .; unset XDG_CACHE_HOME
            export DOTNET_INSTALLER=file://$PWD/installer PROGRAMS={SourceTree.Programs} COMPRESS=fast
            PREFIX=$PWD/prefix sh install.sh --client file://$root >&2
            prefix/bin/orc --version >&2; ls prefix/share/orchestrator/packages
            """);

        Assert.Contains("-linux-amd64.tar.gz\n", result.Succeeded(), StringComparison.Ordinal);
        Assert.True(File.Exists(_machine.PathOf("home/.cache/orchestrator-sdk/complete")));
    }

    public void Dispose() => _machine.Dispose();
}
