using System.Text;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class ClusterRestoreCommandTests : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("y\n", "", true)]
    [InlineData("", " --yes", true)]
    [InlineData("", "", false)]
    public async Task Lost_machines_are_removed_only_after_the_user_has_agreed(string input, string flag, bool agrees)
    {
        var (exitCode, _, error) = await OrcAsync($"cluster restore{flag}", input);

        Assert.StartsWith("n1 is removed\n", error);
        Assert.Equal(agrees ? 0 : 1, exitCode);
        Assert.Equal(agrees, _cluster.Requests.Cast<RestoreClusterRequest>().Any(request => request.Confirmed));
    }

    [Fact]
    public async Task The_plan_and_its_warnings_come_first_and_only_once()
    {
        _cluster.RestorePlan = new RestorePreview { Steps = { "restore volume shop_data" }, Warnings = { "a gap" } };
        _cluster.Restored.Warnings.Add("a gap");

        var (_, output, error) = await OrcAsync("cluster restore --yes");

        Assert.Equal(("", "will restore volume shop_data\nwarning: a gap\nn1 is removed\n"), (output, error));
    }

    [Fact]
    public async Task Data_that_is_still_missing_fails_the_command()
    {
        _cluster.Restored.Problems.Add("volume shop_data: it has no backup");

        var (exitCode, _, error) = await OrcAsync("cluster restore --yes");

        Assert.Equal(1, exitCode);
        Assert.Contains("volume shop_data: it has no backup", error);
    }

    [Theory]
    [InlineData("--restore /mnt", "add either --drill")]
    [InlineData("--restore /mnt --drill --no-drill", "add either --drill")]
    [InlineData("--restore backups --drill", "got \"backups\"; expected an absolute path")]
    [InlineData("--drill", "need --restore PLACE")]
    public async Task A_start_from_a_backup_is_refused_before_a_machine_is_touched(string flags, string expected)
    {
        var (exitCode, _, error) = await OrcAsync($"cluster init root@machine.invalid {flags}");

        Assert.Equal(2, exitCode);
        Assert.Contains(expected, error);
    }

    private Task<(int ExitCode, string Output, string Error)> OrcAsync(string line, string input = "") =>
        _cluster.OrcAsync(line.Split(' '), Encoding.UTF8.GetBytes(input));
}
