using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Stacks;

/// <summary>Each way into a real server gets the same defaults.</summary>
[AfterGate]
public sealed class DefaultsTests : IAsyncLifetime
{
    private const string Route = "x-orc-http: {host: shop.test, port: 80}";

    private TeamCluster _cluster = null!;

    private Service Web => _cluster.State.Services["shop/web"];

    public async ValueTask InitializeAsync() => _cluster = await TextCluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(null, ""), InlineData("2027", ""), InlineData("none", ""), InlineData(null, "x-orc-defaults: 2027")]
    public async Task A_file_gets_them_whatever_the_cluster_has_stored(string? setting, string top)
    {
        if (setting is not null)
            await StoreAsync(new Operation { UpdateCluster = new UpdateCluster { Defaults = setting } });

        await _cluster.Owner.ApplyTextAsync(_cluster.Shop(Route, top));

        Assert.Equal(RolloutOrder.StartFirst, Web.Spec.Update?.Order);
        Assert.Empty((await ApplyExportAsync()).Changed());
    }

    [Fact]
    public async Task A_stored_stack_gets_them_with_its_next_apply_and_keeps_its_version()
    {
        await StoreWithoutDefaultsAsync("");

        var action = (await ApplyExportAsync()).Actions.Single(each => each.Kind == "service");

        Assert.Equal((PlannedVerb.Update, 1), (action.Verb, Web.Version));
        Assert.Contains("update_config.order: stop-first -> start-first (default)", action.Fields);
    }

    [Fact]
    public async Task The_export_of_a_stack_with_none_has_keys_in_its_place()
    {
        await StoreWithoutDefaultsAsync("none");
        var export = await ExportAsync();

        await ApplyExportAsync();

        Assert.Empty(export.Warnings);
        Assert.DoesNotContain(DefaultKeys.Key, export.Compose, StringComparison.Ordinal);
        Assert.Equal((new RolloutPolicy(), 1), (Web.Spec.Update, Web.Version));
    }

    [Fact]
    public async Task A_stored_none_blocks_no_scale_no_part_and_no_rollback()
    {
        await StoreWithoutDefaultsAsync("none");
        var stored = _cluster.State.Histories["shop"].Applies[^1].Number;
        var mail = Model.Specs.Stack("shop", Model.Specs.Service("mail", image: _cluster.Image));

        await _cluster.Owner.AskAsync("Api/ScaleService", "'service':'shop/web','replicas':2");
        await _cluster.Owner.AskAsync("Api/ApplyStackPart", new ApplyStackPartRequest { Spec = mail });
        await _cluster.Owner.AskAsync(
            "Api/ApplyStack", new ApplyStackRequest { Spec = mail, Scope = new ApplyScope { Services = { "mail" } } });
        Assert.Equal((2, false), (Web.Spec.Replicas, Web.Spec.HasDefaults()));
        Assert.True(_cluster.State.Services["shop/mail"].Spec.HasDefaults());
        await _cluster.Owner.AskAsync("Api/RevertStack", new RevertStackRequest { Stack = "shop", Number = stored });

        Assert.Equal("web", Assert.Single(_cluster.State.Stacks["shop"].Spec.Services).Name);
    }

    [Theory]
    [InlineData("init: true", "#     update_config.failure_action: rollback")]
    [InlineData("deploy: {update_config: {order: stop-first}}", " order: stop-first")]
    [InlineData("deploy: {update_config: {failure_action: pause, parallelism: 50%}}", " failure_action: pause")]
    [InlineData("x-orc-drain: 0s", " x-orc-drain: 0s")]
    public async Task An_export_keeps_written_keys_and_defaults_apart(string keys, string line)
    {
        await _cluster.Owner.ApplyTextAsync(_cluster.Shop($"{Route}, {keys}"));
        var (before, export) = (Web.Spec, await ExportAsync());

        await ApplyExportAsync();

        Assert.Contains(line, export.Compose, StringComparison.Ordinal);
        Assert.Empty(export.Warnings);
        Assert.Equal(before, Web.Spec);
    }

    [Fact]
    public async Task A_sent_spec_a_part_and_a_preview_get_them()
    {
        ServiceSpec Plain(string name) => Model.Specs.Service(name, image: _cluster.Image);

        await _cluster.Owner.AskAsync(
            "Api/ApplyStack", new ApplyStackRequest { Spec = Model.Specs.Stack("shop", Plain("web")) });
        await _cluster.Owner.AskAsync(
            "Api/ApplyStackPart", new ApplyStackPartRequest { Spec = Model.Specs.Stack("shop", Plain("mail")) });
        await _cluster.Owner.ApplyTextAsync(new ComposeProject(_cluster.Shop(Route)) { Stack = "shop.a" });

        Assert.Equal(
            ["shop.a/web", "shop/mail", "shop/web"],
            _cluster.State.Services.Values.Where(service => service.Spec.HasDefaults()).Select(service => service.Id));
    }

    [Fact]
    public async Task A_resolved_spec_that_is_sent_again_writes_no_key()
    {
        await _cluster.Owner.ApplyTextAsync(_cluster.Shop(Route));
        var before = Web.Spec;

        await _cluster.Owner.AskAsync(
            "Api/ApplyStack", new ApplyStackRequest { Spec = _cluster.State.Stacks["shop"].Spec });

        Assert.Equal(before, Web.Spec);
    }

    [Theory, InlineData("none", "`order: stop-first` and `failure_action: pause`"), InlineData("2026", "expected 2027")]
    public async Task Another_set_is_refused_on_each_way(string set, string advice)
    {
        var spec = Model.Specs.Stack("shop", Model.Specs.Service("web", image: _cluster.Image));
        spec.Defaults = set;
        (string Method, IMessage Request)[] ways =
        [
            ("Api/UpdateCluster", new UpdateClusterRequest { Update = new UpdateCluster { Defaults = set } }),
            ("Api/ApplyCompose", _cluster.Shop(Route, $"x-orc-defaults: {set}")),
            ("Api/PlanStack", new PlanStackRequest { Spec = spec }),
            ("Api/ApplyStack", new ApplyStackRequest { Spec = spec }),
            ("Api/ApplyStackPart", new ApplyStackPartRequest { Spec = spec }),
        ];

        foreach (var (method, request) in ways)
            Assert.Contains(
                advice, await _cluster.Owner.RefusedAsync(method, request, StatusCode.InvalidArgument),
                StringComparison.Ordinal);
    }

    // Release 0.7.0 has stored such stacks.
    private async Task StoreWithoutDefaultsAsync(string set)
    {
        await _cluster.Owner.ApplyTextAsync(_cluster.Shop(Route));
        var stack = _cluster.State.Stacks["shop"];
        var spec = new StackSpec(stack.Spec.WithoutDefaults()) { Defaults = set };
        await StoreAsync(new Operation { PutStack = new PutStack { Spec = spec, ExpectedRevision = stack.Revision } });
    }

    private async Task StoreAsync(Operation operation) => Assert.Null((await _cluster.Group.Servers[0].Store
        .ProposeAsync(new Change { Operations = { operation } }, ServerGroup.Deadline)).Refusal);

    private Task<ExportStackResponse> ExportAsync() =>
        _cluster.Owner.CallAsync<ExportStackResponse>("Api/ExportStack", new ExportStackRequest { Stack = "shop" });

    private async Task<ApplyStackResponse> ApplyExportAsync() => await _cluster.Owner.ApplyTextAsync(
        new ComposeProject { Stack = "shop", Compose = (await ExportAsync()).Compose });
}
