using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Xunit;

namespace Orchestrator.Tests.Model.Policies;

public sealed class WithdrawnPermitTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public WithdrawnPermitTests()
    {
        _cluster.AddNode("a");
        Update(new UpdatePolicyRequest { Allow = { "privileged" } });
        Apply("web:1", isPrivileged: true, isConfined: true);
        var before = _cluster.State;
        Update(new UpdatePolicyRequest { Deny = { "privileged" } });
        var withdrawn = WithdrawnPermits.Find(before, _cluster.State, "shop", (_, _) => null).Single();
        _cluster.Do(new Operation { ChangeAccounts = new ChangeAccounts { WithdrawPermits = withdrawn } });
        _cluster.Settle();
    }

    private bool Runs => _cluster.Live("web").Any(replica => replica.IsPlaced());

    [Fact]
    public void Only_the_service_that_needs_the_permit_waits_until_it_returns()
    {
        Assert.Equal((false, true), (Runs, _cluster.Live("db").Single().IsPlaced()));
        Assert.Contains("orc stack allow shop privileged", _cluster.Live("web").Single().Message);

        Update(new UpdatePolicyRequest { Allow = { "privileged" } });

        Assert.True(Runs);
    }

    [Theory, InlineData(false, true, true), InlineData(true, false, true), InlineData(true, true, false)]
    public void A_new_version_runs_without_the_need_or_from_the_owner(bool isPrivileged, bool isConfined, bool runs)
    {
        Apply("web:2", isPrivileged, isConfined);

        Assert.Equal(runs, Runs);
    }

    private void Apply(string image, bool isPrivileged, bool isConfined)
    {
        var web = Specs.Service("web", image: image).With(spec => spec.Container.Privileged = isPrivileged);
        var put = Specs.Put(Specs.Stack("shop", web, Specs.Service("db")));
        _cluster.Propose(new Change { Operations = { put }, Actor = new Actor { Confined = isConfined } });
        _cluster.Settle();
    }

    private void Update(UpdatePolicyRequest update)
    {
        update.Stack = "shop";
        _cluster.Do(new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = update } });
        _cluster.Settle();
    }
}
