using Orchestrator.Model;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Stacks;

/// <summary>A deployer edits the service "web" beside the service "tool", which the owner has applied.</summary>
[AfterGate]
public sealed class StandingNeedTests : IAsyncLifetime
{
    private TeamCluster _cluster = null!;

    private JsonCaller Owner => _cluster.Owner;

    public async ValueTask InitializeAsync() => _cluster = await TextCluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("volumes: ['/srv/library:/data', './a.conf:/a:ro']", "")]
    [InlineData("privileged: true, depends_on: {web: {condition: service_started, restart: true}}", "")]
    [InlineData("secrets: [key]", "secrets: {key: {external: true}}")]
    [InlineData("networks: [proxy]", "networks: {proxy: {external: true}}")]
    [InlineData("volumes: [v:/v]", "volumes: {v: {driver_opts: {type: nfs, device: ':/x', o: addr=10.0.0.1}}}")]
    public async Task Only_the_changed_service_needs_permits(string tool, string rest)
    {
        await Owner.AskAsync("Api/CreateNetwork", "'network':{'name':'proxy'}");
        await Owner.AskAsync("Api/CreateSecret", "'name':'key','content':'YQ=='");
        await Owner.ApplyTextAsync(Stack(tool, "user: first", rest));
        var deployer = await _cluster.AsAsync("shop=deployer");
        var export = (await deployer.ReadTextAsync()).Compose.Replace("first", "second", StringComparison.Ordinal);

        await deployer.ApplyTextAsync(_cluster.Project("shop", export));
        await deployer.ApplyTextAsync(Stack(tool, "user: third", rest));
        await deployer.AskAsync("Api/RevertStack", "'stack':'shop'");

        Assert.Equal("second", _cluster.State.Services["shop/web"].Spec.Container.User);
        Assert.NotEqual(true, _cluster.State.Services["shop/tool"].Rollout?.Confined);
        await deployer.DeniedAsync(Stack($"{tool}, command: other", "", rest));
        await deployer.DeniedAsync(Stack($"{tool}, scale: 2", "", rest));
        await deployer.DeniedAsync(Stack(tool, tool.Split(", depends_on")[0], rest));
    }

    [Theory]
    [InlineData("scale: 0", "", "pid: 'service:tool'", "shares its namespaces")]
    [InlineData("pid: 'service:web'", "", "user: a", "shares its namespaces")]
    [InlineData("volumes: [v:/v]", "", "volumes: ['v:/v:ro']", "shares v")]
    [InlineData("volumes: [v:/v]", "", "volumes: ['alias:/v']", "shares ")]
    [InlineData("volumes: [v:/v]", "volumes: [v:/v]", "volumes: [v:/v], user: a", "shares v")]
    [InlineData("volumes: [./bin:/v]", "", "volumes: [./bin:/v]", "shares /srv/orc-stacks/shop/bin")]
    [InlineData("networks: [inner]", "", "networks: [inner]", "joins its network inner")]
    public async Task A_change_gains_nothing_through_the_other_service(string tool, string web, string edit, string why)
    {
        const string Rest = "volumes: {v: {}, alias: {name: shop_v, external: true}}\nnetworks: {inner: {}}";
        await Owner.ApplyTextAsync(Stack($"privileged: true, {tool}", web, Rest));
        var deployer = await _cluster.AsAsync("shop=deployer");

        var refusal = await deployer.DeniedAsync(Stack($"privileged: true, {tool}", edit, Rest));

        Assert.Contains($"privileged, because the changed service web {why}", refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("volumes: ['./a.conf:/a:ro']")]
    [InlineData("volumes: ['./a.conf:/a']")]
    [InlineData("configs: [a]")]
    [InlineData("env_file: a.conf")]
    public async Task A_new_content_of_its_file_is_a_change_of_the_service(string tool)
    {
        var project = Stack($"privileged: true, {tool}", "", "configs: {a: {file: a.conf}}");
        await Owner.ApplyTextAsync(project);
        project.Files["a.conf"] = "A=2";

        var refusal = await (await _cluster.AsAsync("shop=deployer")).DeniedAsync(project);

        Assert.StartsWith("service tool: privileged needs a permit", refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Api/ApplyStack", "tool web")]
    [InlineData("Api/ApplyStackPart", "web")]
    public async Task A_laptop_and_a_client_of_Docker_also_edit_the_other_service(string method, string sent)
    {
        await Owner.ApplyTextAsync(Stack("privileged: true", "", ""));
        var known = _cluster.State.Stacks["shop"].Spec.Clone();
        known.Services.Single(service => service.Name == "web").Container.User = "other";
        var services = known.Services.IntersectBy(sent.Split(' '), service => service.Name);
        var spec = new StackSpec { Name = "shop", Services = { services }, Networks = { known.Networks } };

        await (await _cluster.AsAsync("shop=deployer")).AskAsync(method, $"'spec':{spec}");

        Assert.Equal("other", _cluster.State.Services["shop/web"].Spec.Container.User);
    }

    [Theory]
    [InlineData("user: a", "true", "the changed service web decides who may use its routes")]
    [InlineData("", "false", "one of its networks changes")]
    public async Task The_guard_and_the_networks_of_a_service_need_its_permits(string web, string label, string why)
    {
        const string Tool = "privileged: true, networks: [default, inner], "
            + "x-orc-http: {host: a.test, port: 80, forward_auth: {url: 'http://web:80/'}}";
        await Owner.ApplyTextAsync(Stack(Tool, "", "networks: {inner: {labels: {private: 'true'}}}"));
        var edit = Stack(Tool, web, $"networks: {{inner: {{labels: {{private: '{label}'}} }} }}");

        var refusal = await (await _cluster.AsAsync("shop=deployer")).DeniedAsync(edit);

        Assert.Contains($"privileged, because {why}", refusal, StringComparison.Ordinal);
    }

    private ComposeProject Stack(string tool, string web, string rest)
    {
        var text = $"services: {{tool: {{image: $IMAGE, {tool}}}, web: {{image: $IMAGE, {web}}} }}\n{rest}";
        return new ComposeProject(_cluster.Project("shop", text)) { Files = { ["a.conf"] = "A=1" } };
    }
}
