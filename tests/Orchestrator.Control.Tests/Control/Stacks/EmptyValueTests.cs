using Grpc.Core;
using Orchestrator.Model;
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
    [InlineData("command: [serve, '--key=${KEY}']", "", "command of service web")]
    [InlineData("configs: [key]", "configs: {key: {environment: KEY} }", "config key would be empty")]
    public async Task A_value_that_becomes_empty_stops_a_script(string keys, string rest, string said)
    {
        await using var cluster = await TeamCluster.StartAsync();
        ComposeProject Shop(string key) => new ComposeProject(cluster.Shop(keys, rest))
        {
            Environment = { ["KEY"] = key }, Files = { ["app.env"] = $"KEY={key}" },
        };
        await cluster.Owner.AskAsync("Api/ApplyCompose", Shop("from-the-vault"));

        var refusal = await cluster.Owner.RefusedAsync("Api/ApplyCompose", Shop(""), StatusCode.FailedPrecondition);

        Assert.Contains(said, refusal);
        Assert.DoesNotContain("from-the-vault", refusal);
        await cluster.Owner.AskAsync("Api/ApplyCompose", new ComposeProject(Shop("")) { Accept = { "empty-value" } });
        await cluster.Owner.AskAsync("Api/ApplyCompose", Shop(""));
    }

    [Fact]
    public async Task An_accepted_gap_stops_no_later_release()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var shop = cluster.Shop("dns: '${DNS}'");
        await cluster.Owner.RefusedAsync("Api/ApplyCompose", shop, StatusCode.FailedPrecondition);
        await cluster.Owner.AskAsync("Api/ApplyCompose", new ComposeProject(shop) { Accept = { "unset-variable" } });

        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop("dns: '${DNS}', environment: {NEW: '${NEW}'}"));

        Assert.Contains("NEW", cluster.State.Services["shop/web"].Spec.Container.Environment.Keys);
    }

    [Fact]
    public async Task A_secret_that_is_or_becomes_empty_is_a_risk()
    {
        await using var cluster = await TeamCluster.StartAsync();
        ComposeProject Shop(string key) =>
            new ComposeProject(cluster.Shop("secrets: [key]", "secrets: {key: {environment: KEY} }"))
            {
                Environment = { ["KEY"] = key },
            };

        var refusal = await cluster.Owner.RefusedAsync("Api/ApplyCompose", Shop(""), StatusCode.FailedPrecondition);
        Assert.Contains("secret key would be empty", refusal);
        await cluster.Owner.AskAsync("Api/ApplyCompose", Shop("from-the-vault"));
        await cluster.Owner.RefusedAsync("Api/ApplyCompose", Shop(""), StatusCode.FailedPrecondition);
        Assert.Contains("secret a is empty", $"{await cluster.Owner.AskAsync("Api/CreateSecret", "'name':'a'")}");
    }

    [Fact]
    public async Task A_variable_that_may_be_unset_and_one_that_was_always_empty_are_no_risk()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var shop = cluster.Shop("environment: {DEBUG: '${DEBUG:-}', EXTRA: '${EXTRA}'}");
        shop.Environment["EXTRA"] = "";
        var debugging = new ComposeProject(shop) { Environment = { ["DEBUG"] = "1" } };
        await cluster.Owner.AskAsync("Api/ApplyCompose", debugging);

        await cluster.Owner.AskAsync("Api/ApplyCompose", new ComposeProject(shop) { Asks = true });

        Assert.Equal("", cluster.State.Services["shop/web"].Spec.Container.Environment["DEBUG"]);
    }
}
