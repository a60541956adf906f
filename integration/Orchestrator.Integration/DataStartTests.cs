using Xunit;

namespace Orchestrator.Integration;

/// <summary>The way in which a program is started does not damage its data.</summary>
[Slow(Part.Cluster)]
public sealed class DataStartTests(Lab lab) : LabTest
{
    [Fact]
    public async Task An_import_outlives_its_retries_and_the_successor_has_the_same_host_name()
    {
        var applied = await lab.ApplyAsync(Database(Name));
        Assert.Contains("but the replica runs on", applied.Refused(), StringComparison.Ordinal);
        var first = Lab.Text((await lab.RunningAsync(Name)).Single(), "id");
        var hostname = (await InsideAsync("hostname; touch /data/imported")).Succeeded();
        await Wait.UntilAsync("db.1 to be healthy", async () => await FindHealthyAsync() == first);

        await InsideAsync("touch /tmp/crash");

        await Wait.UntilAsync("its successor", async () => await FindHealthyAsync() is { } id && id != first);
        Assert.Equal(hostname, (await InsideAsync("hostname")).Output);
    }

    private Task<CommandResult> InsideAsync(string script) =>
        lab.OrcAsync("exec", $"{Name}/db.1", "--", "sh", "-c", script);

    private async Task<string?> FindHealthyAsync() => (await lab.RunningAsync(Name))
        .Where(replica => Lab.Text(replica["observed"]!, "health").EndsWith("_HEALTHY", StringComparison.Ordinal))
        .Select(replica => Lab.Text(replica, "id")).FirstOrDefault();

    private static string Database(string stack) => $$"""
        name: {{stack}}
        services:
          db:
            image: {{Lab.Registry}}/busybox:1
            command: [sh, -c, "until test -e /tmp/crash; do sleep 0.1; done; exit 1"]
            stop_grace_period: 100ms
            volumes: ["data:/data"]
            healthcheck: {test: [CMD, ls, /data/imported], interval: 200ms, retries: 2}
            deploy:
              update_config: {x-orc-progress-deadline: 3s}
        volumes:
          data:
        """;
}
