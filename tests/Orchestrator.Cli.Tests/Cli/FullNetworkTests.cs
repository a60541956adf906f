using Orchestrator.Control.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>`orc apply` gives up early if a network has too few addresses, as it does if the nodes have too little
/// memory.</summary>
public sealed class FullNetworkTests
{
    [Fact]
    public async Task Apply_fails_soon_when_the_network_is_full()
    {
        var time = new SteppingTime(TimeSpan.FromSeconds(1));
        await using var cluster = await FakeCluster.StartAsync(time);
        cluster.Pictures.Add(ServiceCounts.OfStack(StateWithFullNetwork(), "shop"));
        var (exitCode, _, error) = await cluster.OrcAsync(
            ["apply", "-f", "-", "-n", "shop"], "services: { web: { image: x } }"u8.ToArray());
        Assert.Equal(1, exitCode);
        Assert.Contains(
            "web: 47/50 running; web.48 pending: no address: network shop_default is full on a (47 of 47)", error,
            StringComparison.Ordinal);
        Assert.InRange(time.Passed, TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(40));
    }

    private static ClusterState StateWithFullNetwork()
    {
        var cluster = new Orchestrator.Tests.Model.FakeCluster();
        cluster.AddNode("a", 1000);
        var stack = Specs.Stack("shop", Specs.Service("web", 50));
        stack.Networks[0].Subnet = "172.28.0.0/26";
        cluster.Do(Specs.Put(stack));
        cluster.Settle();
        return cluster.State;
    }

    /// <summary>Virtual time that advances by one step each time it is read.</summary>
    private sealed class SteppingTime(TimeSpan step) : TimeProvider
    {
        private long _reads;

        public TimeSpan Passed => step * _reads;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => step.Ticks * Interlocked.Increment(ref _reads);
    }
}
