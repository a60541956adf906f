using System.Text;
using Grpc.Core;
using Orchestrator.Backups;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Secrets;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Secrets;

[AfterGate]
public sealed class GeneratedSecretTests : IAsyncLifetime
{
    private const string Generated = "x-orc-generate: true", Rotate = "'stack':'shop','name':'db'";

    private TeamCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await TeamCluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public void A_value_needs_no_quotes_and_has_three_kinds_of_characters() => Assert.All(
        Enumerable.Range(0, 2000).Select(_ => GeneratedSecrets.CreateValue().ToStringUtf8()),
        value => Assert.Matches("^(?=.*[a-z])(?=.*[A-Z])(?=.*[0-9])[A-Za-z][A-Za-z0-9]{31}$", value));

    [Fact]
    public async Task The_value_ignores_the_file_and_outlives_applies_keys_and_the_stack()
    {
        await ApplyAsync($"file: dev, {Generated}");
        var (value, revision) = (ValueIn("shop"), _cluster.State.Services["shop/web"].SpecRevision);
        Assert.Equal(32, value.Length);

        await _cluster.Owner.AskAsync("Api/RotateDataKey");
        await ApplyAsync($"{Generated}, file: missing");
        Assert.Equal(revision, _cluster.State.Services["shop/web"].SpecRevision);
        await _cluster.Owner.AskAsync("Api/ApplyCompose", _cluster.Shop());
        await RemoveAsync("shop");
        Assert.Contains("\"db\"", $"{await _cluster.Owner.AskAsync("Api/ListSecrets")}");
        await ApplyAsync(Generated);

        Assert.Equal(value, ValueIn("shop"));
    }

    [Fact]
    public async Task A_secret_that_gets_the_key_keeps_its_content()
    {
        await ApplyAsync("file: dev");
        await ApplyAsync(Generated);

        Assert.Equal("development", ValueIn("shop"));
    }

    [Fact]
    public async Task A_variable_gives_the_value_unless_one_was_generated()
    {
        const string Keys = $"environment: DB, {Generated}";
        await ApplyAsync(Keys, variable: "first");
        await ApplyAsync(Keys, variable: "second");
        await ApplyAsync(Keys, variable: "");
        await ApplyAsync(Keys);
        Assert.Equal("second", ValueIn("shop"));

        await ApplyAsync(Keys, "blog");
        var generated = ValueIn("blog");
        Assert.Contains("keeps its generated value", await ApplyAsync(Keys, "blog", "other"));
        Assert.Equal(generated, ValueIn("blog"));
    }

    [Fact]
    public async Task The_value_follows_a_rename_even_if_the_first_apply_lacks_it()
    {
        await ApplyAsync(Generated, "store");
        await RemoveAsync("store");
        await ApplyAsync(Generated);
        var value = ValueIn("shop");

        await _cluster.Owner.AskAsync("Api/RenameStack", "'name':'shop','to':'store'");
        Assert.DoesNotContain("password", await ApplyAsync(Generated, "store"));
        Assert.Equal(value, ValueIn("store"));
        await _cluster.Owner.AskAsync("Api/RenameStack", "'name':'store','to':'mall'");
        await _cluster.Owner.AskAsync("Api/ApplyCompose", new ComposeProject(_cluster.Shop()) { Stack = "mall" });
        await ApplyAsync(Generated, "mall");

        Assert.Equal(value, ValueIn("mall"));
        Assert.Equal(["mall"], _cluster.State.Secrets.Values.Where(each => each.Lasting).Select(each => each.Stack));
    }

    [Fact]
    public async Task A_rotation_warns_updates_the_service_and_can_be_rolled_back()
    {
        await ApplyAsync(Generated);
        var (old, revision) = (ValueIn("shop"), _cluster.State.Services["shop/web"].SpecRevision);

        Assert.Contains("keeps its old password", $"{await _cluster.Owner.AskAsync("Api/RotateSecret", Rotate)}");
        var rotated = ValueIn("shop");
        Assert.NotEqual(old, rotated);
        Assert.NotEqual(revision, _cluster.State.Services["shop/web"].SpecRevision);
        await ApplyAsync(Generated);
        Assert.Equal(rotated, ValueIn("shop"));

        await _cluster.Owner.AskAsync("Api/RevertStack", "'stack':'shop','number':1");
        await ApplyAsync(Generated);
        Assert.Equal(old, ValueIn("shop"));
    }

    [Fact]
    public async Task A_second_first_apply_cannot_replace_the_value()
    {
        await ApplyAsync(Generated);
        var spec = _cluster.State.Stacks["shop"].Spec.Clone();
        var other = ReadKey().Seal(SecretKind.Secret, "shop", "db", "other"u8, template: false);
        spec.Secrets[0].Version = spec.Services[0].Container.Secrets[0].Version = other.Version;
        var put = new Operation { PutStack = new PutStack { Spec = spec, Secrets = { other } } };

        var state = _cluster.State;
        var (_, result) = state.Apply(new Change { Operations = { put } }, state.Revision + 1, state.Term);

        Assert.Contains("another value meanwhile", result.Refusal?.Message);
    }

    [Theory]
    [InlineData("Api/RemoveSecret", "'name':'shop/db'")]
    [InlineData("Api/EndStackName", "'stack':'shop'")]
    public async Task Only_an_explicit_command_removes_the_value_of_a_removed_stack(string method, string request)
    {
        await ApplyAsync(Generated);
        Assert.NotEqual(StatusCode.OK, (await _cluster.Owner.TryAsync(method, request)).Status);
        await RemoveAsync("shop");

        await _cluster.Owner.AskAsync(method, request);

        Assert.Empty(_cluster.State.Secrets);
    }

    [Fact]
    public async Task A_preview_without_data_has_a_value_of_its_own_that_ends_with_it()
    {
        await ApplyAsync(Generated);
        await ApplyAsync($"environment: DB, {Generated}", "shop.a", ValueIn("shop"));
        var value = ValueIn("shop.a");
        await ApplyAsync(Generated, "shop.a");

        Assert.NotEqual(ValueIn("shop"), value);
        Assert.Equal(value, ValueIn("shop.a"));
        Assert.Empty(LastingSecrets.Of(_cluster.State.Secrets.Values, "shop.a"));
    }

    [Fact]
    public async Task An_export_keeps_the_value_and_gives_a_new_stack_its_own()
    {
        await ApplyAsync($"file: dev, {Generated}");
        var value = ValueIn("shop");
        var file = (string)(await _cluster.Owner.AskAsync("Api/ExportStack", "'stack':'shop'"))["compose"]!;

        await _cluster.Owner.AskAsync("Api/ApplyCompose", _cluster.Project("shop", file));
        await _cluster.Owner.AskAsync("Api/ApplyCompose", _cluster.Project("copy", file));

        Assert.Equal(value, ValueIn("shop"));
        Assert.NotEqual(value, ValueIn("copy"));
    }

    /// <returns>The warnings.</returns>
    private async Task<string> ApplyAsync(string keys, string stack = "shop", string? variable = null)
    {
        var project = _cluster.Shop("secrets: [db]", $"secrets: {{db: {{ {keys} }} }}");
        project.Stack = stack;
        if (keys.Contains("file: dev"))
            project.Files["dev"] = "development";
        if (variable is not null)
            project.Environment["DB"] = variable;
        return $"{(await _cluster.Owner.AskAsync("Api/ApplyCompose", project))["warnings"]}";
    }

    private async Task RemoveAsync(string stack)
    {
        await _cluster.Owner.AskAsync("Api/RemoveStack", $"'name':'{stack}'");
        await Wait.UntilAsync(() => _cluster.State.Services.Values.All(service => service.Stack != stack)
            && _cluster.State.Networks.Values.All(network => network.Stack != stack));
    }

    private string ValueIn(string stack)
    {
        var version = _cluster.State.Services[$"{stack}/web"].Spec.Container.Secrets[0].Version;
        return Encoding.UTF8.GetString(ReadKey().Open(_cluster.State.Secrets[version])!);
    }

    private DataKey ReadKey() => new DataKey(KeyRotationTests.KeyFiles(_cluster)[0]);
}
