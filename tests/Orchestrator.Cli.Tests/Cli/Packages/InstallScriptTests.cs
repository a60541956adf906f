using System.Text;
using Orchestrator.Cli.Packages;
using Orchestrator.Cli.Setup;
using Xunit;

namespace Orchestrator.Tests.Cli.Packages;

/// <summary>Runs the scripts for new machines here. Scripts stand for programs that would change this one.</summary>
public sealed class InstallScriptTests : IDisposable
{
    private const string Manager = "cat [12].* >$PROOF";
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-install-");
    private readonly Dictionary<string, string> _environment = [];

    public InstallScriptTests()
    {
        _environment["PATH"] = $"{_directory.FullName}:{Environment.GetEnvironmentVariable("PATH")}";
        (_environment["PROOF"], _environment["PREFIX"]) = (Proof, _directory.FullName);
        foreach (var name in new[] { "apt-get", "apt-cache", "dnf" })
            WriteProgram(name, Manager);
    }

    public static TheoryData<string> Kinds { get; } = [.. Enum.GetNames<PackageKind>()];

    private string Proof => Path.Combine(_directory.FullName, "installed");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Only_complete_files_are_installed(string kind)
    {
        Assert.Contains("cut", (await InstallAsync(kind, missing: 3)).Refused(), StringComparison.Ordinal);
        Assert.False(File.Exists(Proof));
        (await InstallAsync(kind)).Succeeded();
        Assert.Equal("serverclient", File.ReadAllText(Proof));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_full_temporary_directory_installs_nothing(string kind)
    {
        using var disk = SmallDisk.Mount();
        disk.Fill("full");
        _environment["TMPDIR"] = disk.Path;
        Assert.Contains($"not fit into {disk.Path}", (await InstallAsync(kind)).Refused(), StringComparison.Ordinal);
        Assert.False(File.Exists(Proof));
    }

    [Theory]
    [InlineData("Debian", "[ $1 = overlay ]", "linux-modules-extra-")]
    [InlineData("Rpm", "[ $1 = overlay ]", "kernel-modules-")]
    [InlineData("Debian", "true", "./2.deb")]
    [InlineData("Debian", "false", "./2.deb")]
    public async Task The_modules_of_nfs_are_added_if_only_they_are_missing(string kind, string modinfo, string last)
    {
        WriteProgram("modinfo", modinfo);
        foreach (var name in new[] { "apt-get", "dnf" })
            WriteProgram(name, "echo $@ >$PROOF");
        (await InstallAsync(kind)).Succeeded();
        Assert.StartsWith(last, File.ReadAllText(Proof).Split(' ')[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Programs_without_room_are_not_installed()
    {
        using var disk = SmallDisk.Mount();
        _environment["PREFIX"] = disk.Path;
        Assert.Contains("has 40 MiB of free", (await InstallAsync("Archive")).Refused(), StringComparison.Ordinal);
        Assert.False(File.Exists(Proof));
    }

    [Fact]
    public async Task An_old_kernel_and_an_old_library_are_refused_by_name()
    {
        WriteProgram("uname", "[ $1 = -r ] && echo 5.10.0-28-arm64 || echo Linux aarch64");
        WriteProgram("getconf", "echo glibc 2.31");
        using var input = MachineRequirements.OpenInput();
        var result = await RunAsync($"echo Welcome; {MachineRequirements.Script(withPackages: true)}", input);
        var misses = MachineRequirements.ReadMisses(result.Succeeded());
        Assert.Contains("glibc 2.31", misses[0], StringComparison.Ordinal);
        Assert.Contains("Linux 5.10.0", misses[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("exit 0", 0)]
    [InlineData("exit 1", 1)]
    public async Task The_exit_code_decides_about_the_requirements(string script, int misses)
    {
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(script));
        var result = await RunAsync(MachineRequirements.Script(withPackages: false), input);
        Assert.Equal(misses, MachineRequirements.ReadMisses(result.Succeeded()).Count);
    }

    private async Task<CommandResult> InstallAsync(string kind, int missing = 0)
    {
        byte[][] files = kind == "Archive" ? [await PackAsync()] : ["server"u8.ToArray(), "client"u8.ToArray()];
        var script = InstallScript.For(Enum.Parse<PackageKind>(kind), files.Select(file => new MemoryStream(file)));
        using var input = new MemoryStream([.. files.SelectMany(file => file).SkipLast(missing)]);
        return await RunAsync(script, input);
    }

    private async Task<byte[]> PackAsync()
    {
        _directory.CreateSubdirectory("release");
        WriteProgram("release/install.sh", "printf serverclient >$PROOF");
        var archive = Path.Combine(_directory.FullName, "archive");
        (await TestCommands.RunAsync("tar", ["-C", _directory.FullName, "-czf", archive, "release"])).Succeeded();
        return File.ReadAllBytes(archive);
    }

    // The script is quoted and joined as for ssh.
    private async Task<CommandResult> RunAsync(string script, Stream input)
    {
        Assert.DoesNotContain(script, character => character is '\'' or '!' or '\\');
        var path = Path.Combine(_directory.FullName, "input");
        await using (var file = File.Create(path))
            await input.CopyToAsync(file);
        return await TestCommands.RunAsync(
            "sh", ["-c", $"cat {path} | sh -c '{script.ReplaceLineEndings(" ")}; exit $?'"], _environment);
    }

    private void WriteProgram(string name, string script)
    {
        var path = Path.Combine(_directory.FullName, name);
        File.WriteAllText(path, $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(path, (UnixFileMode)0b111_101_101);
    }
}
