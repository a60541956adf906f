using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Users;
using Orchestrator.Model.Validation;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class HookTests
{
    private readonly ComposeResult _result = Load("""
        services:
          db: { image: db, x-orc-allow: [web] }
          web:
            build: .
            user: app
            entrypoint: serve
            ports: ["80:80"]
            environment: { A: service, B: service }
            networks: { default: { aliases: [shop] } }
            volumes: [data:/data]
            depends_on: [db]
            pre_start:
              - { command: migrate now, environment: [B=step] }
              - { image: busybox, command: [chown, app, /data] }
            post_start: [{ command: warm up, user: root, environment: { TOKEN: one } }]
        volumes: { data: }
        """);

    [Fact]
    public void Steps_run_in_order_after_the_dependencies_and_before_their_service()
    {
        Assert.Equal(["db"], Needs("web-pre-start-1"));
        Assert.Equal(["db", "web-pre-start-1"], Needs("web-pre-start-2"));
        Assert.Equal(["db", "web-pre-start-1", "web-pre-start-2"], Needs("web"));
        Assert.Empty(SpecRules.Check(_result.Spec!));
    }

    [Fact]
    public void A_step_has_the_surroundings_of_its_service_and_gets_none_of_its_traffic()
    {
        var (first, second) = (Service("web-pre-start-1"), Service("web-pre-start-2").Container);

        Assert.Equal(["A=service", "B=step"], first.Container.Environment.Select(e => $"{e.Key}={e.Value}").Order());
        Assert.Equal((Service("web").Container.Image, "app"), (first.Container.Image, first.Container.User));
        Assert.Equal(("busybox", "", "data"), (second.Image, second.User, second.Mounts.Single().Source));
        Assert.Equal((0, 0), (first.Ports.Count, first.Networks.Single().Aliases.Count));
        Assert.Equal(["web", "web-pre-start-1"], _result.Builds.Select(build => build.Service));
        Assert.Contains("web-pre-start-2", Service("db").Allow.Services);
    }

    [Theory]
    [InlineData("web-pre-start-1: { image: a }", "", "which exists")]
    [InlineData("", "scale: 2, volumes: ['/srv:/srv']", "one replica or node only")]
    [InlineData("", "volumes: [/data]", "without a name")]
    public void A_step_that_cannot_do_what_it_seems_to_is_named(string other, string keys, string words)
    {
        var result = Load($"services:\n  web: {{ image: a, pre_start: [{{ command: a }}], {keys} }}\n  {other}");

        Assert.Contains(result.Errors.Concat(result.Warnings), said => said.ToString().Contains(words));
    }

    [Fact]
    public void A_step_of_a_sidecar_joins_the_same_network() => Assert.Empty(SpecRules.Check(Load(
        "services: {o: {image: a}, s: {image: a, network_mode: 'service:o', pre_start: [{command: a}]}}").Spec!));

    [Fact]
    public void Plans_and_viewers_see_no_value_of_a_hook()
    {
        var changed = Service("web").Clone();
        var hook = changed.Container.PostStart[0];
        hook.Environment["TOKEN"] = "two";

        Assert.Equal(["post_start[0]: changed"], HiddenFields.Differences(Service("web"), changed));
        SpecValues.Hide(hook);
        Assert.DoesNotMatch("warm|two", hook.ToString());
    }

    private static ComposeResult Load(string text) => ComposeFiles.Of(("compose.yaml", text)).Load();

    private ServiceSpec Service(string name) => _result.Spec!.Services.Single(service => service.Name == name);

    private IEnumerable<string> Needs(string name) => Service(name).DependsOn.Select(needed => needed.Service);
}
