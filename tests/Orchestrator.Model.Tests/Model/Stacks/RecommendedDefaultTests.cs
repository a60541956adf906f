using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Tests.Compose;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class RecommendedDefaultTests
{
    private const string Rollback = "update_config.failure_action";
    private const string ForReturn = "rollback_config.order rollback_config.parallelism";
    private const string All = $"update_config.order update_config.parallelism {Rollback} {ForReturn} x-orc-drain";

    [Theory]
    [InlineData("ports: ['80:80']", All)]
    [InlineData("x-orc-http: {host: a.test, port: 80}", All)]
    [InlineData("ports: ['80:80'], restart: on-failure", All)]
    [InlineData("ports: ['80:80'], volumes: ['data:/d:ro']", All)]
    [InlineData("ports: ['80:80'], volumes: ['data:/d'], x-orc-volume-overlap: true", All)]
    [InlineData("ports: ['80:80'], volumes: ['nfs:/d'], deploy: {replicas: 2}", All)]
    [InlineData("ports: ['80:80'], volumes: ['nfs:/d']", Rollback)]
    [InlineData("ports: ['80:80'], volumes: ['data:/d']", Rollback)]
    [InlineData("ports: [{published: 80, target: 80, mode: host}]", Rollback)]
    [InlineData("ports: ['80:80'], devices: [/dev/ttyUSB0]", Rollback)]
    [InlineData("ports: ['80:80'], x-orc-identity: stable", Rollback)]
    [InlineData("init: true", $"update_config.order {Rollback} rollback_config.order x-orc-drain")]
    [InlineData("volumes: ['data:/d'], x-orc-identity: stable", $"{Rollback} x-orc-fence-after")]
    [InlineData("volumes: ['data:/d'], x-orc-identity: stable, x-orc-fence-after: 20s", Rollback)]
    [InlineData("volumes: ['nfs:/d'], x-orc-identity: stable", Rollback)]
    [InlineData("volumes: ['copied:/d'], x-orc-identity: stable", Rollback)]
    [InlineData("restart: 'no'", "")]
    [InlineData("x-orc-cron: '@daily'", "")]
    [InlineData("ports: ['80:80'], deploy: {update_config: {monitor: 5s}}", All)]
    [InlineData("ports: ['80:80'], deploy: {update_config: {order: stop-first}}", Rollback)]
    [InlineData("ports: ['80:80'], deploy: {update_config: {order: stop-first, failure_action: pause}}", "")]
    [InlineData(
        "ports: ['80:80'], x-orc-drain: 0s, "
            + "deploy: {update_config: {parallelism: 1}, rollback_config: {order: stop-first}}",
        $"update_config.order {Rollback}")]
    public void A_service_gets_the_keys_that_suit_it_and_that_it_lacks(string keys, string expected)
    {
        var loaded = ComposeFiles.Of(("compose.yaml", $$"""
            services: {web: {image: app, {{keys}} } }
            volumes:
              data:
              nfs: {driver_opts: {type: nfs, o: addr=10.0.0.1, device: ':/d'} }
              copied: {x-orc-standby: true}
            """)).Load();
        var (written, stack) = (loaded.Spec!, loaded.Spec!.Clone());

        RecommendedDefaults.Fill(stack, loaded.Facts.WrittenKeys);

        var filled = RecommendedDefaults.Describe(stack.Services[0]).Select(line => line.Split(':')[0]);
        Assert.Equal(expected, string.Join(' ', filled));
        Assert.Equal(written, stack.WithoutDefaults());
        Assert.False(SpecDifference.ReplacesReplicas(written.Services[0], stack.Services[0]));
        Assert.False(SpecDifference.ReplacesReplicas(stack.Services[0], written.Services[0]));
    }

    [Fact]
    public void The_value_none_is_refused_with_its_place_and_with_keys_that_replace_it()
    {
        const string Web = "image: app, ports: ['80:80']";
        const string Db = "image: db, volumes: ['data:/d']";
        const string Policy = "deploy: {update_config: {order: stop-first, failure_action: pause}}";
        static ComposeResult Load(string web, string db, string top = "") => ComposeFiles.Of(
            ("compose.yaml", $"services: {{web: {{{web}}}, db: {{{db}}}}}\nvolumes: {{data: }}\n{top}")).Load();
        var (before, advised) = (Load(Web, Db), Load($"{Web}, {Policy}", $"{Db}, {Policy}"));

        var error = Assert.Single(Load(Web, Db, "x-orc-defaults: none").Errors);
        RecommendedDefaults.Fill(advised.Spec!, advised.Facts.WrittenKeys);

        Assert.Equal(("compose.yaml", 3, "x-orc-defaults"), (error.File, error.Line, error.Field));
        Assert.Contains("`order: stop-first` and `failure_action: pause`", error.Message, StringComparison.Ordinal);
        Assert.Empty(advised.Spec!.Services.SelectMany(RecommendedDefaults.Describe));
        Assert.DoesNotContain(
            before.Spec!.Services.Zip(advised.Spec.Services),
            pair => SpecDifference.ReplacesReplicas(pair.First, pair.Second));
    }

    [Fact]
    public void A_policy_without_its_file_counts_as_written()
    {
        var web = Specs.Service("web").Route("shop.test").With(spec => spec.Update = new RolloutPolicy());

        var written = RecommendedDefaults.FindWritten(Specs.Stack("shop", web));

        Assert.Equal(["web update_config.order", "web update_config.failure_action"], written.Keys);
    }
}
