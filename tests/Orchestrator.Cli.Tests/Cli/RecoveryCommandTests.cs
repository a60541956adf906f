using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class RecoveryCommandTests : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("y\n", "", true)]
    [InlineData("", "--yes", true)]
    [InlineData("n\n", "", false)]
    [InlineData("", "", false)]
    public async Task A_copy_is_kept_only_after_the_user_has_heard_what_is_lost(string input, string flag, bool keeps)
    {
        var (exitCode, output, error) = await OrcAsync($"volume keep shop_data --node n1 --stop {flag}", input);

        Assert.Contains("shop_data on n1. They lack all writes that only n2 has.", error);
        Assert.Equal(keeps ? (0, "shop_data continues on n1\n") : (1, ""), (exitCode, output));
        var asked = new KeepVolumeRequest { Name = "shop_data", Node = "n1", Stop = true };
        Assert.Equal(
            keeps ? [asked, new KeepVolumeRequest(asked) { Token = "t" }] : [asked],
            _cluster.Requests.Cast<KeepVolumeRequest>());
    }

    [Fact]
    public async Task The_list_of_replaced_files_marks_those_that_may_be_the_last_copy()
    {
        _cluster.Replaced.Add(new ReplacedFiles
        {
            Id = "0123456789ab", Volume = "shop_data", Hostname = "n1", SizeBytes = 2048, Reason = "a move",
            MayBeLast = true, ReplacedMs = 1,
        });

        Assert.Matches(
            @"0123456789ab +shop_data +n1 .*2 KiB +a move \(may be the last good copy\)\n",
            (await OrcAsync("volume replaced shop_data")).Output);
        Assert.Equal("shop_data", Assert.IsType<ListReplacedFilesRequest>(Assert.Single(_cluster.Requests)).Volume);
        Assert.Contains("0123456789ab", JsonNode.Parse((await OrcAsync("volume replaced -o json")).Output)!.ToString());
    }

    [Fact]
    public async Task Replaced_files_are_removed_by_their_id()
    {
        Assert.Equal((0, "replaced files abc removed\n", ""), await OrcAsync("volume replaced --rm abc"));
        Assert.Equal("abc", Assert.IsType<RemoveReplacedFilesRequest>(Assert.Single(_cluster.Requests)).Id);
    }

    [Fact]
    public async Task A_recovery_names_the_volume_that_has_got_the_files()
    {
        Assert.NotEqual(0, (await OrcAsync("volume recover shop_data")).ExitCode);

        var (exitCode, output, _) = await OrcAsync("volume recover shop_data abc --to test_data --node n1 --stop");

        Assert.Equal((0, "test_data on n1 has the files\n"), (exitCode, output));
        Assert.Equal(
            new RecoverVolumeRequest { Name = "shop_data", Id = "abc", To = "test_data", Node = "n1", Stop = true },
            Assert.Single(_cluster.Requests));
    }

    [Fact]
    public async Task A_prune_spares_a_copy_in_doubt_and_the_list_tells_why()
    {
        _cluster.Volumes.Add(new ClusterVolume
        {
            Name = "shop_data", Hostname = "n1", Doubt = "n1 may have the last good copy",
            Copy = new VolumeCopy { NodeId = "n1", Filled = true, LeftBehind = true },
        });

        var (exitCode, _, error) = await OrcAsync("volume prune --cluster --force");

        Assert.Equal(0, exitCode);
        Assert.Contains("not pruned: n1 may have the last good copy", error);
        Assert.Empty(_cluster.Requests);
        Assert.Contains("(n1 may have the last good copy)", (await OrcAsync("volume ls")).Output);
    }

    private Task<(int ExitCode, string Output, string Error)> OrcAsync(string line, string input = "") =>
        _cluster.OrcAsync(line.Split(' ', StringSplitOptions.RemoveEmptyEntries), Encoding.UTF8.GetBytes(input));
}
