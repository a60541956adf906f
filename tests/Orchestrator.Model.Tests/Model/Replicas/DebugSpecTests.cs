using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Model.Replicas;

public sealed class DebugSpecTests
{
    [Theory, InlineData(1, 1000, true), InlineData(2, 1000, false), InlineData(9, 61_000, true)]
    public void A_replica_that_keeps_crashing_is_not_joined(int failures, long ageMs, bool isJoined)
    {
        var replica = new Replica { FailuresInRow = failures, Observed = new() { StartedMs = 5000 } };

        Assert.Equal(isJoined, DebugSpecs.IsSteady(replica, 5000 + ageMs));
    }

    [Theory, InlineData(false, "", "NET_ADMIN", "ALL"), InlineData(true, "0", "NET_ADMIN SYS_PTRACE", "")]
    public void Without_a_permit_the_shell_has_only_the_powers_of_its_replica(
        bool mayTrace, string user, string added, string dropped)
    {
        var owner = new ContainerSpec { CapAdd = { "NET_ADMIN" }, CapDrop = { "ALL" } };
        var replica = new Replica { Id = "r1", Service = "web", Spec = new ServiceSpec { Container = owner } };

        var shell = DebugSpecs.Beside(replica, new DebugShell(), mayTrace).Container;

        Assert.Equal(
            (user, added, dropped), (shell.User, string.Join(' ', shell.CapAdd), string.Join(' ', shell.CapDrop)));
    }
}
