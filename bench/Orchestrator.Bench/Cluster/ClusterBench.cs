using System.Diagnostics;
using System.Globalization;
using Orchestrator.Model;

namespace Orchestrator.Bench.Cluster;

/// <summary>Measures how the costs of a cluster grow with its replicas. Three real servers flush every change to disk.
/// The agents are simulated, but use the real protocol.</summary>
internal sealed class ClusterBench(ServerGroup servers, Tally tally)
{
    private const int ServicesOfStack = 20, ReplicasOfService = 100;

    private int _stacks, _asked;

    /// <param name="nodes">The number of simulated agents.</param>
    /// <param name="steps">Rising numbers of replicas. At each of them, a single change is measured.</param>
    public static async Task<int> RunAsync(int nodes, IReadOnlyList<int> steps)
    {
        var program = Path.Combine(Environment.GetEnvironmentVariable("ORC_BIN") ?? "out/bin", "orcd");
        var tally = new Tally();
        using var stop = new CancellationTokenSource();
        await using var servers = await ServerGroup.StartAsync(program, 3);
        var agents = await SimulatedNode.JoinAsync(servers, nodes, tally);
        var running = agents.Select(a => a.RunAsync(stop.Token)).ToList();
        var bench = new ClusterBench(servers, tally);
        await AwaitAsync("all nodes ready", async () => (await servers.Api.GetClusterInfoAsync(new())).NodesReady == nodes);
        Console.WriteLine($"{nodes} nodes, three servers, every change on a majority's disks");
        foreach (var step in steps)
            await bench.GrowAsync(step);
        await stop.CancelAsync();
        await Task.WhenAll(running);
        agents.ForEach(a => a.Dispose());
        return 0;
    }

    private async Task GrowAsync(int replicas)
    {
        var leader = await servers.LeaderAsync();
        var (watch, cpu, bytes, before) = (Stopwatch.StartNew(), leader.CpuTime, tally.Bytes, (int)tally.Running);
        while (_asked < replicas)
            await servers.Api.ApplyStackAsync(new() { RequestId = Text($"apply{_stacks}"), Spec = Stack(Math.Min(ServicesOfStack, (replicas - _asked + ReplicasOfService - 1) / ReplicasOfService)) });
        var applied = watch.Elapsed;
        await AwaitAsync($"{_asked} assigned", () => Task.FromResult(tally.Running >= _asked));
        var assigned = watch.Elapsed;
        await AwaitAsync($"{_asked} running", async () =>
            (await servers.Api.ListServicesAsync(new())).Services.Sum(s => s.Running) >= _asked, pauseMs: 250);
        var took = watch.Elapsed;
        await QuietAsync();
        var more = (int)tally.Running - before;
        Console.WriteLine(Text($"{before} to {tally.Running} replicas: applied after {applied.TotalSeconds:0.0} s, all assigned after {assigned.TotalSeconds:0.0} s, all running after {took.TotalSeconds:0.0} s; ")
            + Text($"leader CPU {(leader.CpuTime - cpu).TotalSeconds:0.0} s, to agents {(tally.Bytes - bytes) / 1024.0 / more:0.0} KiB a replica; ")
            + Text($"leader's memory {leader.ResidentBytes >> 20} MiB, data {servers.DiskBytes(leader) >> 20} MiB, snapshot {servers.SnapshotBytes(leader) / 1024.0 / 1024:0.0} MiB"));
        await ChangeAsync();
    }

    /// <summary>Adds one replica to a service several times, and measures the time until it is assigned and the costs
    /// for the leader.</summary>
    private async Task ChangeAsync()
    {
        const int times = 15;
        var leader = await servers.LeaderAsync();
        await Task.Delay(10_000);
        var idle = await IdleAsync(leader);
        var (latencies, bytes, messages, cpu) = (new List<double>(), new List<double>(), new List<double>(), new List<double>());
        for (var i = 0; i < times; i++)
        {
            var (sent, count, used, watch) = (tally.Bytes, tally.Messages, leader.CpuTime, Stopwatch.StartNew());
            var (stack, running) = (Text($"stack{i % _stacks}"), tally.Running);
            await servers.Api.ScaleServiceAsync(new() { Service = $"{stack}/job0", Replicas = ReplicasOfService + 1 + i / _stacks, RequestId = Text($"scale{_asked}") });
            while (tally.Running == running)
                await Task.Delay(1);
            _asked++;
            latencies.Add(watch.Elapsed.TotalMilliseconds);
            await Task.Delay(1000);
            cpu.Add((leader.CpuTime - used).TotalMilliseconds - idle * watch.Elapsed.TotalSeconds);
            bytes.Add(tally.Bytes - sent);
            messages.Add(tally.Messages - count);
        }
        Console.WriteLine(Text($"  one service scaled up by one: assigned after {Median(latencies):0.0} ms, leader CPU {Median(cpu):0.0} ms (idle: {idle:0} ms a second), ")
            + Text($"{Median(bytes) / 1024:0.0} KiB in {Median(messages):0} messages to agents"));
    }

    private static async Task<double> IdleAsync(ServerProcess leader)
    {
        var (used, watch) = (leader.CpuTime, Stopwatch.StartNew());
        await Task.Delay(5000);
        return (leader.CpuTime - used).TotalMilliseconds / watch.Elapsed.TotalSeconds;
    }

    private async Task QuietAsync()
    {
        for (var bytes = -1L; bytes != tally.Bytes / 100_000; await Task.Delay(1000))
            bytes = tally.Bytes / 100_000;
    }

    // The pause is needed because each request takes CPU time of the leader.
    private static async Task AwaitAsync(string what, Func<Task<bool>> condition, int pauseMs = 50)
    {
        for (var watch = Stopwatch.StartNew(); !await condition(); await Task.Delay(pauseMs))
            if (watch.Elapsed > TimeSpan.FromMinutes(20))
                throw new TimeoutException($"not within {watch.Elapsed.TotalMinutes:0} min: {what}");
    }

    private StackSpec Stack(int services)
    {
        var spec = new StackSpec { Name = Text($"stack{_stacks++}"), Networks = { new NetworkSpec { Name = "default" } } };
        _asked += services * ReplicasOfService;
        spec.Services.AddRange(Enumerable.Range(0, services).Select(i => new ServiceSpec
        {
            Name = Text($"job{i}"),
            Replicas = ReplicasOfService,
            Container = new() { Image = "registry.example.org/team/app:1.2.3", PullPolicy = "never", Environment = { ["MODE"] = "production" } },
            Reservations = new() { NanoCpus = 50_000_000, MemoryBytes = 64 << 20 },
            Networks = { new NetworkAttachment { Network = "default" } },
        }));
        return spec;
    }

    private static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
