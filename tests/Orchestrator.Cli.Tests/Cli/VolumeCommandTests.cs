using Grpc.Core;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class VolumeCommandTests : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync();
        _cluster.Volumes.Add(Volume("shop_data", "worker-1", usedBy: "shop/db.1"));
        _cluster.Volumes.Add(Volume("shop_old", "worker-2"));
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_list_says_where_volumes_are_and_who_uses_them()
    {
        var output = (await _cluster.OrcAsync(["volume", "ls"])).Output;
        Assert.Matches(@"shop_data +worker-1 .*shop/db\.1\n", output);
        Assert.Matches(@"shop_old +worker-2", output);
    }

    [Fact]
    public async Task Pruning_the_cluster_names_what_no_service_needs_and_removes_it_only_when_forced()
    {
        Assert.Equal((0, "shop_old on worker-2\n"), Outcome(await _cluster.OrcAsync(["volume", "prune", "--cluster"])));
        Assert.Empty(_cluster.Requests);
        Assert.Equal((0, "shop_old on worker-2\n"), Outcome(await _cluster.OrcAsync(["volume", "prune", "--cluster", "--force"])));
        Assert.Equal("shop_old", Assert.IsType<RemoveClusterVolumeRequest>(Assert.Single(_cluster.Requests)).Name);
    }

    [Fact]
    public async Task A_move_says_how_it_went_and_what_is_left_behind()
    {
        var (exitCode, output, error) = await _cluster.OrcAsync(["volume", "move", "shop_data", "worker-3", "--stop"]);
        Assert.Equal((0, "shop_data is on worker-3: 3 files, 2 KiB\n"), (exitCode, output));
        Assert.Contains("warning: the old files are still there", error, StringComparison.Ordinal);
        Assert.True(Assert.IsType<MoveVolumeRequest>(Assert.Single(_cluster.Requests)).Stop);
    }

    [Fact]
    public async Task A_snapshot_that_fails_leaves_no_file_and_a_good_one_is_whole()
    {
        var directory = Directory.CreateTempSubdirectory("orc-snapshot-").FullName;
        try
        {
            var file = Path.Combine(directory, "data.tar");
            _cluster.Refusal = new RpcException(new Status(StatusCode.FailedPrecondition, "node worker-1 went away"));
            Assert.Equal(1, (await _cluster.OrcAsync(["volume", "snapshot", "shop_data", "-o", file])).ExitCode);
            Assert.Empty(Directory.GetFiles(directory));
            _cluster.Refusal = null;
            var (exitCode, _, error) = await _cluster.OrcAsync(["volume", "snapshot", "shop_data", "-o", file]);
            Assert.Equal((0, "tar"), (exitCode, await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken)));
            Assert.Equal("shop_data: 1 file, 3 B\n", error);
            Assert.Equal((0, "shop_data is on n1: 1 file, 3 B\n"), Outcome(await _cluster.OrcAsync(["volume", "restore", "shop_data", file])));
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static (int, string) Outcome((int ExitCode, string Output, string Error) result) => (result.ExitCode, result.Output);

    private static ClusterVolume Volume(string name, string node, string usedBy = "") => new()
    {
        Name = name, Stack = "shop", Hostname = node, Copy = new VolumeCopy { NodeId = node, Filled = true }, UsedBy = { usedBy.Split(' ', StringSplitOptions.RemoveEmptyEntries) },
    };
}
