using System.Diagnostics;
using System.Globalization;
using Orchestrator.StoreHost.Driving;
using Xunit;

namespace Orchestrator.Durability;

/// <summary>
/// Kills three or five real server processes while many clients write. No acknowledged change may be lost, and the
/// servers must agree.
/// </summary>
[Collection("processes")]
public sealed class KillMatrixTests(ITestOutputHelper output)
{
    internal static readonly int Rounds = int.Parse(Environment.GetEnvironmentVariable("ORC_ROUNDS") ?? "10", CultureInfo.InvariantCulture);

    [Theory, Slow(Part.Store)]
    [InlineData(16)]
    [InlineData(64)]
    public Task No_acknowledged_change_is_lost(int writers) => RunAsync(output, writers, flushDelayUs: 0, Rounds);

    [Fact]
    public Task No_acknowledged_change_is_lost_by_one_kill_of_each_kind() =>
        RunAsync(output, writers: 16, flushDelayUs: 0, rounds: 1);

    [Fact, Slow(Part.Store)]
    public Task Five_servers_lose_no_change_when_two_fail_at_once() =>
        RunAsync(output, writers: 16, flushDelayUs: 0, (Rounds + 1) / 2, servers: 5);

    internal static async Task RunAsync(
        ITestOutputHelper output, int writers, int flushDelayUs, int rounds, int servers = 3)
    {
        var environment = flushDelayUs == 0 ? [] : SlowFlush.Environment(flushDelayUs);
        if (environment is null)
            Assert.Skip("needs gcc to build the library that slows flushes");
        // Snapshots and digests are frequent, so that some kills happen during them.
        environment["STORE_HOST_SNAPSHOT_ENTRIES"] = "400";
        environment["STORE_HOST_DIGEST_SECONDS"] = "1";
        await using var group = await HostGroup.StartAsync(servers, environment);
        var clients = new Writers(group, writers);
        // A rolling round kills three times.
        foreach (var victims in Enum.GetValues<Victims>())
            await RunAsync(output, group, clients, victims, victims == Victims.Rolling ? (rounds + 2) / 3 : rounds);
    }

    private static async Task RunAsync(
        ITestOutputHelper output, HostGroup group, Writers clients, Victims victims, int rounds)
    {
        var (watch, before) = (Stopwatch.StartNew(), clients.Acknowledged);
        for (var round = 0; round < rounds; round++)
        {
            clients.Start();
            await clients.AcknowledgedMoreAsync(clients.Count * (2 + round % 5));
            await KillAsync(group, victims, clients);
            await clients.AcknowledgedMoreAsync(clients.Count);
            await clients.StopAsync();
            await CheckAsync(group, clients);
        }
        output.WriteLine($"{victims}, {clients.Count} writers: {rounds} rounds, {clients.Acknowledged - before} acknowledged, 0 lost, "
            + $"{watch.Elapsed.TotalSeconds:0} s");
    }

    private static async Task KillAsync(HostGroup group, Victims victims, Writers clients)
    {
        var leader = await group.LeaderAsync();
        // The test kills the largest minority, because the group must still commit without those servers.
        var followers = group.Hosts.Where(h => h != leader).Take(group.Hosts.Count / 2).ToList();
        var hosts = victims switch
        {
            Victims.Leader => [leader, .. followers.Skip(1)],
            Victims.Follower => [.. followers],
            _ => group.Hosts,
        };
        if (victims == Victims.Rolling)
        {
            foreach (var host in hosts)
            {
                await host.KillAsync();
                await clients.AcknowledgedMoreAsync(5);
                await host.StartAsync();
            }
            return;
        }
        await Task.WhenAll(hosts.Select(h => h.KillAsync()));
        if (victims != Victims.All)
            await clients.AcknowledgedMoreAsync(5);
        await Task.WhenAll(hosts.Select(h => h.StartAsync()));
    }

    internal static async Task CheckAsync(HostGroup group, Writers clients)
    {
        await group.AgreeAsync();
        foreach (var host in group.Hosts)
        {
            var values = await host.Client.ListValuesAsync(new(), cancellationToken: TestContext.Current.CancellationToken);
            Assert.Empty(clients.LostFrom(values.Values.ToDictionary(v => v.Stack, v => v.Value)));
        }
    }
}

/// <summary>The servers that a round kills with SIGKILL.</summary>
public enum Victims
{
    Leader,
    Follower,
    All,

    /// <summary>
    /// One server after the other. Each is started again before the next is killed, but need not have caught up.
    /// </summary>
    Rolling,
}
