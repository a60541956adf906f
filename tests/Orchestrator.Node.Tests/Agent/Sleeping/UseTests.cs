using System.Net;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Sleeping;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Sleeping;

/// <summary>Tests what counts as use of a service, and which replicas get clients in each phase.</summary>
public sealed class UseTests
{
    private const long Ms = 1_000_000;

    [Fact]
    public void A_replica_is_busy_above_its_percentage_since_the_last_look()
    {
        var (use, sleep) = (new CpuUse(), new SleepSpec { CpuPercent = 5, AfterMs = 1000 });
        Assert.Empty(use.FindBusy([("a", 900 * Ms, sleep), ("b", 0, sleep)], 1000));
        Assert.Equal(["b"], use.FindBusy([("a", 950 * Ms, sleep), ("b", 51 * Ms, sleep)], 2000));
        Assert.Empty(use.FindBusy([("a", 990 * Ms, sleep)], 2050));
        Assert.Equal(["a"], use.FindBusy([("a", 1010 * Ms, sleep)], 3000));
    }

    [Fact]
    public void The_time_of_probes_is_not_the_replicas_own_even_if_they_overlap()
    {
        var total = 10L;
        var cpu = new ReplicaCpu(() => total);
        cpu.BeginProbe();
        total += 100;
        cpu.BeginProbe();
        cpu.EndProbe();
        total += 100;
        Assert.Equal(10, cpu.ReadOwnNs());
        cpu.EndProbe();
        total += 5;
        Assert.Equal(15, cpu.ReadOwnNs());
    }

    [Theory, InlineData("10.0.1.2", false), InlineData("10.0.1.3", false), InlineData("10.0.1.9", true)]
    public void Replicas_do_not_keep_their_own_service_awake(string client, bool isUse)
    {
        var call = new TrackedConnection(
            1, IPAddress.Parse(client), IPAddress.Parse("10.0.0.5"), IPAddress.Parse("10.0.1.2"), IsOpen: true);
        var services = ConnectionUse.ServicesByAddress([Service(SleepPhase.Awake)]);
        Assert.Equal(isUse, new ConnectionUse().FindUsed([call], services, new HashSet<IPAddress>()).Contains("web"));
    }

    [Theory]
    [InlineData(SleepPhase.Awake, 1, 1), InlineData(SleepPhase.Drowsy, 0, 0), InlineData(SleepPhase.Asleep, 0, 0)]
    [InlineData(SleepPhase.Waking, 1, 0), InlineData(SleepPhase.Failed, 1, 1)]
    public void The_phase_decides_which_replicas_get_clients(SleepPhase phase, int backends, int starting)
    {
        var network = SleepingBackends.Remove(Service(phase)).Networks[0];
        Assert.Equal((backends, starting), (network.Backends.Count, network.Starting.Count));
    }

    [Theory, InlineData(400, false), InlineData(800, true)]
    public void Work_from_time_to_time_counts_by_its_mean(int msInTenSeconds, bool isBusy)
    {
        var (use, sleep) = (new CpuUse(), new SleepSpec { CpuPercent = 5, AfterMs = 900_000 });

        var busy = Enumerable.Range(0, 40)
            .SelectMany(look => use.FindBusy([("a", look / 2 * msInTenSeconds * Ms, sleep)], look * 5000));

        Assert.Equal(isBusy, busy.Any());
    }

    [Fact]
    public void The_connection_of_a_companion_is_no_use_even_after_that_has_ended()
    {
        var call = new TrackedConnection(
            1, IPAddress.Parse("10.0.1.9"), IPAddress.Parse("10.0.0.5"), IPAddress.Parse("10.0.1.2"), IsOpen: true);
        var (use, services) = (new ConnectionUse(), ConnectionUse.ServicesByAddress([Service(SleepPhase.Awake)]));

        Assert.Empty(use.FindUsed([call], services, new HashSet<IPAddress>(), (_, _) => true));
        Assert.Empty(use.FindUsed([call with { IsOpen = false }], services, new HashSet<IPAddress>()));
        Assert.Single(use.FindUsed([call with { Id = 2 }], services, new HashSet<IPAddress>()));
    }

    private static ServiceEndpoint Service(SleepPhase phase) => new ServiceEndpoint
    {
        ServiceId = "web",
        SleepState = new SleepState { Phase = phase },
        Networks =
        {
            new EndpointNetwork
            {
                Backends = { new Backend { Address = "10.0.1.2" } },
                Starting = { new Backend { Address = "10.0.1.3" } },
            },
        },
    };
}
