using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Stacks;

[AfterGate]
public sealed class EmptyValueTests
{
    [Theory]
    [InlineData("environment: {KEY: '${KEY}'}", "", "environment.KEY of service web")]
    [InlineData("environment: [KEY]", "", "environment.KEY of service web")]
    [InlineData("env_file: app.env", "", "environment.KEY of service web")]
    [InlineData("environment: ['URL=pg://a:${KEY}@db']", "", "because the variable KEY is empty")]
    [InlineData("command: [serve, '--key=${KEY:-}']", "", "command of service web")]
    [InlineData("configs: [key]", "configs: {key: {environment: KEY} }", "config key would be empty")]
    public async Task A_value_that_becomes_empty_is_a_question_while_it_is_true(string keys, string rest, string said)
    {
        await using var cluster = await TeamCluster.StartAsync();
        ComposeProject Shop(string key) => new ComposeProject(cluster.Shop(keys, rest))
        {
            Environment = { ["KEY"] = key }, Files = { ["app.env"] = $"KEY={key}" },
        };
        await cluster.Owner.AskAsync("Api/ApplyCompose", Shop("from-the-vault"));

        var asked = new ComposeProject(Shop("")) { Asks = true };
        var question = await cluster.Owner.RefusedAsync("Api/ApplyCompose", asked, StatusCode.FailedPrecondition);
        var warnings = $"{(await cluster.Owner.AskAsync("Api/ApplyCompose", Shop("")))["warnings"]}";

        Assert.All([question, warnings], text => Assert.Contains(said, text));
        Assert.DoesNotContain("from-the-vault", question + warnings);
        Assert.Equal("empty-value", Assert.Single(ListOpen(cluster)).Subject);
        await cluster.Owner.AskAsync("Api/ApplyCompose", Shop("from-the-vault"));
        Assert.Empty(ListOpen(cluster));
    }

    [Fact]
    public async Task A_new_empty_secret_is_a_question_and_an_emptied_one_stays_a_risk()
    {
        await using var cluster = await TeamCluster.StartAsync();
        ComposeProject Shop(string key) =>
            new ComposeProject(cluster.Shop("secrets: [key]", "secrets: {key: {environment: KEY} }"))
            {
                Environment = { ["KEY"] = key },
            };

        Assert.Contains("secret key would be empty", $"{await cluster.Owner.AskAsync("Api/ApplyCompose", Shop(""))}");
        Assert.Single(ListOpen(cluster));
        await cluster.Owner.AskAsync("Api/ApplyCompose", Shop("from-the-vault"));
        Assert.Empty(ListOpen(cluster));
        await cluster.Owner.RefusedAsync("Api/ApplyCompose", Shop(""), StatusCode.FailedPrecondition);
        Assert.Contains("secret a is empty", $"{await cluster.Owner.AskAsync("Api/CreateSecret", "'name':'a'")}");
    }

    [Fact]
    public async Task A_variable_that_may_be_unset_and_one_that_was_always_empty_are_no_question()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var shop = cluster.Shop("environment: {DEBUG: '${DEBUG:-}', EXTRA: '${EXTRA}'}");
        shop.Environment["EXTRA"] = "";
        var debugging = new ComposeProject(shop) { Environment = { ["DEBUG"] = "1" } };
        await cluster.Owner.AskAsync("Api/ApplyCompose", debugging);

        await cluster.Owner.AskAsync("Api/ApplyCompose", new ComposeProject(shop) { Asks = true });

        Assert.Empty(ListOpen(cluster));
    }

    private static IEnumerable<Finding> ListOpen(TeamCluster cluster) =>
        OpenQuestions.Of(cluster.State, cluster.State.NowMs);
}
