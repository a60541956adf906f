using Orchestrator.Agent.Standbys;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Agent.Standbys;

public sealed class ArrivalCleaningTests
{
    [Fact]
    public void An_arrival_goes_with_its_subvolume_when_it_was_unused_for_its_whole_time()
    {
        using var disk = new PoolDisk();
        var (volumes, time) = (disk.Volumes, new ManualTime());
        var cleaning = new ArrivalCleaning(volumes, time);
        volumes.CreatePooled("data");
        foreach (var arrival in (string[])["foreign", "named", "unused"])
            volumes.Clone("data", volumes.Snap("data"), arrival);
        var orders = new StandbyOrders { UnusedArrivals = { ["unused"] = 0, ["foreign"] = 60_000, ["../data"] = 0 } };
        volumes.Pool.Close();

        string[] RunAfter(int seconds, StandbyOrders given)
        {
            time.Advance(TimeSpan.FromSeconds(seconds));
            cleaning.Run(given);
            return [.. volumes.ListArrivals().Order(StringComparer.Ordinal)];
        }

        Assert.Equal(["foreign", "named"], RunAfter(0, orders));
        Assert.Equal(["foreign", "named"], RunAfter(50, new StandbyOrders()));
        Assert.Equal(["foreign", "named"], RunAfter(50, orders));
        Assert.Equal(["named"], RunAfter(60, orders));
        Assert.Equal(2, Directory.GetDirectories(volumes.Pool.LiveDirectory).Length);
    }
}
