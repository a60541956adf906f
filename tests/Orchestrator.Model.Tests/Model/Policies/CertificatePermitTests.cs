using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Policies;

public sealed class CertificatePermitTests
{
    [Theory]
    [InlineData("certificate:wild", false, true)]
    [InlineData("certificate:wild", true, false)]
    [InlineData("certificate:other", false, false)]
    [InlineData("secret:wild", false, true)]
    [InlineData("secret:wild", true, true)]
    public void A_route_can_use_a_key_that_no_container_may_read(string permit, bool isMounted, bool isAllowed)
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });
        var web = Specs.Service("web").Route("shop.test").With(spec => spec.Http[0].Certificate = "tls");
        if (isMounted)
            web.Container.Secrets.Add(new SecretMount { Source = "tls" });
        var stack = Specs.Stack("shop", web);
        stack.Secrets.Add(new SecretSpec { Name = "tls", ExternalName = "wild" });

        var needs = new StackNeeds(cluster.State, stack).Find();

        Assert.Equal(isAllowed, needs.All(need => Permits.Allow([permit], need)));
    }

    [Fact]
    public void Servers_of_an_earlier_release_do_not_get_the_permit()
    {
        Assert.NotNull(Permits.FindError("certificate:wild", FormatLevel.Fourth));
        Assert.Null(Permits.FindError("certificate:wild", FormatLevel.Fifth));
    }

    [Fact]
    public void A_certificate_that_an_owner_has_applied_needs_no_permit_for_other_changes()
    {
        var cluster = new FakeCluster();
        var stack = Specs.Stack("shop", Specs.Service("web").Route("shop.test").With(s => s.Http[0].Certificate = "t"));
        stack.Secrets.Add(new SecretSpec { Name = "t", ExternalName = "wild" });
        cluster.Do(Specs.Put(stack));
        var next = stack.Clone().With(spec => spec.Services.Add(Specs.Service("worker")));

        var needs = new StandingNeeds(cluster.State, next, spec => new StackNeeds(cluster.State, spec).Find());

        Assert.Empty(needs.FindOpen());
    }
}
