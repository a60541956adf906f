using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

internal sealed class StatsRoutes(MachineUseCases machine, TimeProvider clock)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    public IEnumerable<ApiRoute> All => [new("GET /containers/*/stats", MeasureAsync, RouteAccess.OwnStack)];

    private async Task MeasureAsync(DockerCall call)
    {
        var (container, streams) = (machine.Find(call), call.Query.IsOn("stream", usual: true));
        var sample = Measure(container, null);
        if (!streams && !call.Query.IsOn("one-shot"))
            sample = await MeasureNextAsync(container, sample, call.Left);
        await call.SendAsync(sample);
        while (streams)
            await call.SendAsync(sample = await MeasureNextAsync(container, sample, call.Left));
    }

    private async Task<JsonObject> MeasureNextAsync(LocalContainer container, JsonObject last, CancellationToken left)
    {
        await Task.Delay(s_pause, clock, left);
        return Measure(container, last);
    }

    private JsonObject Measure(LocalContainer container, JsonObject? last)
    {
        var stats = machine.Stats.Read(container.Id);
        return new()
        {
            ["id"] = container.Id, ["name"] = "/" + container.Name, ["os_type"] = "linux",
            ["read"] = DockerJson.Time(clock.GetUtcNow().ToUnixTimeMilliseconds()),
            ["preread"] = last?["read"]!.DeepClone() ?? DockerJson.Time(0),
            ["cpu_stats"] = ShowCpu(stats.CpuNs, clock.GetElapsedTime(0)),
            ["precpu_stats"] = last?["cpu_stats"]!.DeepClone() ?? ShowCpu(0, TimeSpan.Zero),
            ["pids_stats"] = Json.One("current", stats.Pids),
            ["memory_stats"] = new JsonObject
            {
                // The usage already excludes the file cache, so clients have nothing to subtract.
                ["usage"] = stats.MemoryBytes, ["limit"] = stats.MemoryLimitBytes,
                ["stats"] = Json.One("inactive_file", 0),
            },
            ["networks"] = Json.One("eth0", new JsonObject
            {
                ["rx_bytes"] = stats.NetworkReceivedBytes, ["tx_bytes"] = stats.NetworkSentBytes,
            }),
            ["blkio_stats"] = Json.One("io_service_bytes_recursive", new JsonArray(
                new JsonObject { ["op"] = "read", ["value"] = stats.ReadBytes },
                new JsonObject { ["op"] = "write", ["value"] = stats.WrittenBytes })),
        };
    }

    private static JsonObject ShowCpu(long usedNs, TimeSpan uptime) => new()
    {
        ["cpu_usage"] = Json.One("total_usage", usedNs), ["online_cpus"] = Environment.ProcessorCount,
        ["system_cpu_usage"] = (ulong)uptime.TotalNanoseconds * (ulong)Environment.ProcessorCount,
    };
}
