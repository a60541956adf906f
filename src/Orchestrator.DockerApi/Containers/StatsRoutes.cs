using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Stats;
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
        if (call.Query.IsOn("stream") && call.Query.IsOn("one-shot"))
            throw DockerException.Invalid("cannot have stream=true and one-shot=true");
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
        var (stats, details) = (machine.Stats.Read(container.Id), machine.Stats.ReadDetails(container.Id));
        return new()
        {
            ["id"] = container.Id, ["name"] = "/" + container.Name, ["os_type"] = "linux",
            // Clients recognize a container that does not run by the missing time.
            ["read"] = DockerJson.Time(stats.Running ? clock.GetUtcNow().ToUnixTimeMilliseconds() : 0),
            ["preread"] = last?["read"]!.DeepClone() ?? DockerJson.Time(0),
            ["cpu_stats"] = ShowCpu(stats.CpuNs, details, clock.GetElapsedTime(0)),
            ["precpu_stats"] = last?["cpu_stats"]!.DeepClone() ?? ShowCpu(0, UsageDetails.None, TimeSpan.Zero),
            ["pids_stats"] = Json.One("current", Math.Max(stats.Pids, details.Threads))
                .With(details.MaxThreads > 0 ? Json.One("limit", details.MaxThreads) : []),
            ["memory_stats"] = new JsonObject
            {
                // Clients subtract the inactive file cache themselves.
                ["usage"] = details.MemoryBytes, ["limit"] = stats.MemoryLimitBytes,
                ["max_usage"] = details.PeakMemoryBytes, ["failcnt"] = details.MemoryFailures,
                ["stats"] = Json.Map(details.Memory, part => part.Key, part => part.Value),
            },
            ["networks"] = Json.Map(details.Interfaces, device => device.Key, device => ShowTraffic(device.Value)),
            ["blkio_stats"] = ShowDisks(details), ["num_procs"] = 0, ["storage_stats"] = new JsonObject(),
        };
    }

    // Only the scheduler CFQ, which current kernels lack, has filled the empty lists.
    private static JsonObject ShowDisks(UsageDetails details) => new()
    {
        ["io_service_bytes_recursive"] = Json.List(details.DiskBytes, Show),
        ["io_serviced_recursive"] = Json.List(details.DiskOperations, Show),
        ["io_queue_recursive"] = Json.List(), ["io_service_time_recursive"] = Json.List(),
        ["io_wait_time_recursive"] = Json.List(), ["io_merged_recursive"] = Json.List(),
        ["io_time_recursive"] = Json.List(), ["sectors_recursive"] = Json.List(),
    };

    private static JsonObject Show(DiskCounter counter) => new()
    {
        ["major"] = counter.Major, ["minor"] = counter.Minor, ["op"] = counter.Operation, ["value"] = counter.Value,
    };

    private static JsonObject ShowTraffic(long[] counters) => new JsonObject
    {
        ["rx_bytes"] = counters[0], ["rx_packets"] = counters[1], ["rx_errors"] = counters[2],
        ["rx_dropped"] = counters[3], ["tx_bytes"] = counters[8], ["tx_packets"] = counters[9],
        ["tx_errors"] = counters[10], ["tx_dropped"] = counters[11],
    };

    private static JsonObject ShowCpu(long usedNs, UsageDetails details, TimeSpan uptime) => new JsonObject
    {
        ["cpu_usage"] = new JsonObject
        {
            ["total_usage"] = usedNs, ["usage_in_usermode"] = details.UserNs,
            ["usage_in_kernelmode"] = details.KernelNs,
        }.With(details.ProcessorNs is [] ? []
            : Json.One("percpu_usage", new JsonArray([.. details.ProcessorNs.Select(time => (JsonNode)time)]))),
        ["throttling_data"] = new JsonObject
        {
            ["periods"] = details.Periods, ["throttled_periods"] = details.ThrottledPeriods,
            ["throttled_time"] = details.ThrottledNs,
        },
        ["online_cpus"] = Environment.ProcessorCount,
        ["system_cpu_usage"] = (ulong)uptime.TotalNanoseconds * (ulong)Environment.ProcessorCount,
    };
}
