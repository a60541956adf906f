using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

public sealed class SourceVariableTests
{
    private readonly SourceCluster _cluster = SourceCluster.Following();

    [Fact]
    public void A_stack_gets_its_own_variables_and_those_of_the_source()
    {
        GitVariable[] all = [Variable("", "A"), Variable("", "B"), Variable("shop", "A"), Variable("wiki", "C")];

        Assert.Equal(new Dictionary<string, string> { ["A"] = "shop", ["B"] = "" }, SourceVariables.Of(all, "shop"));
    }

    [Theory]
    [InlineData("", "A=hunter2", "", "the name of a variable must")]
    [InlineData("", "A", "hunter2\0", "has a NUL character")]
    [InlineData("Not a stack", "A", "hunter2", "it has no stack")]
    public void An_error_quotes_no_value(string stack, string name, string value, string expected)
    {
        var request = new SetSourceVariablesRequest { Stack = stack, Values = { [name] = value } };

        var error = SourceVariables.FindError(_cluster.Source, [], request);

        Assert.Contains(expected, error);
        Assert.DoesNotContain("hunter2", error);
    }

    [Fact]
    public void The_size_is_limited_and_only_a_known_variable_is_removed()
    {
        GitVariable[] known = [Variable("shop", "A")];
        var large = new SetSourceVariablesRequest { Values = { ["B"] = new string('x', SourceVariables.MaxBytes) } };
        var removal = new SetSourceVariablesRequest { Remove = { "A" } };

        Assert.Contains("in all", SourceVariables.FindError(_cluster.Source, known, large));
        Assert.Contains("no such variable A", SourceVariables.FindError(_cluster.Source, known, removal));
        Assert.Empty(SourceVariables.After(known, new SetSourceVariablesRequest(removal) { Stack = "shop" }));
    }

    [Fact]
    public void Variables_follow_a_renamed_stack()
    {
        _cluster.Push("shop=1");
        _cluster.Deploy(SourceCluster.Shop());
        _cluster.Cluster.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });
        Assert.Equal("shop", Holder());

        _cluster.Push("store=1");
        Assert.Equal("store", Holder());
        _cluster.Deploy(new StackSpec(SourceCluster.Shop()) { Name = "store" });
        Assert.Equal("store", Holder());

        _cluster.Push("store=1", "shop=2");
        Assert.Equal(("store", GitRunState.Failed), (Holder(), _cluster.Last().State));
        _cluster.Cluster.Do(new Operation { RenameStack = new RenameStack { Name = "store", To = "mall" } });
        _cluster.Push("mall=1");
        Assert.Equal("mall", Holder());

        string Holder() =>
            SourceVariables.FollowRenames(_cluster.State, _cluster.Source, [Variable("shop", "A")]).Single().Stack;
    }

    private static GitVariable Variable(string stack, string name) =>
        new GitVariable { Stack = stack, Name = name, Value = stack };
}
