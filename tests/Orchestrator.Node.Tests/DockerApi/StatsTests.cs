using Orchestrator.Engine.Stats;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

public sealed class StatsTests
{
    [Fact]
    public void Both_versions_of_cgroups_give_a_counter_for_each_disk()
    {
        Assert.Equal([new DiskCounter(8, 16, "Read", 7)], DiskCounter.ParseVersion1(["8:16 Read 7", "Total 7"]));
        Assert.Equal(
            [new DiskCounter(8, 16, "read", 3), new DiskCounter(8, 16, "write", 4)],
            DiskCounter.ParseVersion2(["7:0 ", "8:16 rbytes=1 wbytes=2 rios=3 wios=4 dbytes=5 dios=6"], "ios"));
    }

    [Fact]
    public async Task Only_a_running_container_has_a_time_and_shows_its_limit_of_processes()
    {
        const string stats = "GET /containers/idle/stats?stream=0&one-shot=1";
        await using var lab = await DockerLab.OpenAsync();
        await lab.DoAsync(
            "POST /containers/create?name=idle",
            """{"Image":"busybox:1","Cmd":["sleep","999"],"HostConfig":{"PidsLimit":50}}""");
        var before = await lab.DoAsync(stats);

        await lab.DoAsync("POST /containers/idle/start");

        var after = await lab.DoAsync(stats);
        await lab.DoAsync("DELETE /containers/idle?force=1");
        Assert.Equal([true, false], new[] { before, after }.Select(one => $"{one["read"]}" == "0001-01-01T00:00:00Z"));
        Assert.Equal(50, (int?)after["pids_stats"]!["limit"]);
    }
}
