using Xunit;

namespace Orchestrator.Tests.Deploy;

public sealed class RequirementsTests : IDisposable
{
    private readonly TestMachine _machine = new();

    public RequirementsTests()
    {
        _machine.AddCommand("ldconfig", "true");
        _machine.Variables["LD_LIBRARY_PATH"] = _machine.PathOf("");
        File.WriteAllText(_machine.PathOf("libssl.so.3"), "");
        SetVersions("2.34", "0.9.8");
    }

    [Theory]
    [InlineData("5.12.0", "2.34", "0.9.8", "")]
    [InlineData("5.14.0-427.13.1.el9_4.x86_64", "2.100", "1.0.6.1", "")]
    [InlineData("10.0", "3.0", "1.1.3", "")]
    [InlineData("5.9.16", "2.34", "0.9.8", "Linux 5.9.16, but Orchestrator needs Linux 5.12 or later")]
    [InlineData("4.18.0-553.el8", "2.34", "0.9.8", "Linux 4.18.0, but Orchestrator needs Linux 5.12 or later")]
    [InlineData("6.1.0", "2.4", "0.9.8", "glibc 2.4, but Orchestrator needs glibc 2.34 or later")]
    [InlineData("6.1.0", "2.34", "0.9.3", "libnftables 0.9.3, but Orchestrator needs libnftables 0.9.8 or later")]
    public async Task Versions_are_compared_as_numbers(string kernel, string glibc, string nftables, string miss)
    {
        _machine.Pretend(kernel: kernel);
        SetVersions(glibc, nftables);
        Assert.Equal(miss == "" ? [] : [$"This machine has {miss}."], await MissesAsync(""));
    }

    [Fact]
    public async Task An_absent_library_is_a_miss_only_without_a_package_manager()
    {
        File.Delete(_machine.PathOf("libssl.so.3"));
        File.Delete(_machine.PathOf("libnftables.so.1"));
        Assert.Equal(2, (await MissesAsync("")).Length);
        Assert.Empty(await MissesAsync("--with-packages"));
    }

    [Fact]
    public async Task A_client_needs_neither_a_new_kernel_nor_nftables()
    {
        _machine.Pretend(kernel: "4.4.0");
        SetVersions("2.34", "0.9.0");
        Assert.Empty(await MissesAsync("--client"));
    }

    [Fact]
    public async Task Another_processor_is_named()
    {
        _machine.Pretend(processor: "armv7l");
        Assert.Contains("armv7l", Assert.Single(await MissesAsync("--client")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task In_a_chroot_an_old_kernel_is_only_a_warning()
    {
        _machine.Pretend(kernel: "5.10.0");
        _machine.AddCommand("systemd-detect-virt", "true");
        var result = await _machine.RunAsync("sh $root/deploy/requirements.sh --allow-image");
        Assert.Equal("", result.Succeeded());
        Assert.Contains("Linux 5.10.0", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("1", 0)]
    public async Task Only_an_upgrade_needs_no_systemd(string upgrade, int exitCode)
    {
        _machine.AddCommand("systemd-detect-virt", "true");
        var result = await _machine.RunAsync($"ORCHESTRATOR_UPGRADE={upgrade} sh $root/deploy/requirements.sh");
        Assert.Equal(exitCode, result.ExitCode);
    }

    public void Dispose() => _machine.Dispose();

    private void SetVersions(string glibc, string nftables)
    {
        _machine.AddCommand("getconf", $"if [ $1 = LONG_BIT ]; then echo 64; else echo glibc {glibc}; fi");
        File.WriteAllText(_machine.PathOf("libnftables.so.1"), $"0.0.0.0/0\0{nftables}\0version\0");
    }

    // The machine of the tests may run without systemd.
    private async Task<string[]> MissesAsync(string arguments)
    {
        var result = await _machine.RunAsync($"sh $root/deploy/requirements.sh {arguments}");
        var misses = result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal((misses.Length == 0 ? 0 : 1, ""), (result.ExitCode, result.Error));
        return [.. misses.Where(miss => !miss.Contains("systemd", StringComparison.Ordinal))];
    }
}
