using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

public sealed class OptionalVariableTests
{
    private readonly RiskyCluster _shop = new RiskyCluster();

    [Fact]
    public void The_first_run_of_a_new_stack_needs_all_variables() => Assert.False(MayStayUnset(pull: null));

    [Theory]
    [InlineData(true, "OTHER", true)]
    [InlineData(false, "OTHER", false)]
    [InlineData(false, "SMTP_HOST", true)]
    public void A_later_run_needs_none_and_an_adoption_only_those_with_a_value(bool isOfSource, string unset, bool may)
    {
        Apply(isOfSource, unset);

        Assert.Equal(may, MayStayUnset(pull: null));
    }

    [Theory, InlineData("SMTP_HOST", true), InlineData("OTHER", false)]
    public void A_preview_may_lack_what_its_parent_lacks(string unset, bool may)
    {
        Apply(isOfSource: true, unset);

        Assert.Equal(may, MayStayUnset("shop"));
    }

    private void Apply(bool isOfSource, string unset)
    {
        var put = _shop.Put("shop", Specs.Service("web"));
        put.PutStack.Project = new ProjectRecord { Unset = { unset } };
        put.PutStack.Origin = isOfSource ? new GitOrigin { Source = "infra" } : null;
        _shop.Do(put);
    }

    private bool MayStayUnset(string? pull)
    {
        var run = pull is null ? new GitRun { Stack = "shop" }
            : new GitRun { Stack = "shop.pr-1", Pull = new() { Parent = pull } };
        return RunNeeds.MayStayUnset(_shop.Cluster.State, run, "SMTP_HOST");
    }
}
