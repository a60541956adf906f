using Orchestrator.DockerApi.Swarm;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

public sealed class SwarmChangesTests
{
    private readonly SwarmChanges _changes = new();

    [Fact]
    public void A_service_has_one_event_for_each_change_and_none_for_its_progress()
    {
        Assert.Empty(Follow(new() { Services = { Service("db", 1) } }, isWhole: true));

        Assert.Equal(["service create name=shop_web"], Follow(new() { Services = { Service("web", 1) } }));
        Assert.Empty(Follow(new() { Services = { new ServiceStatus(Service("web", 1)) { Running = 1 } } }));
        Assert.Equal(
            ["service update name=shop_web replicas.new=3 replicas.old=1"],
            Follow(new() { Services = { Service("web", 3) } }));
        Assert.Equal(["service remove name=shop_web"], Follow(new() { Services = { Service("web", 3, true) } }));
        Assert.Empty(Follow(new() { RemovedServices = { "shop/web" } }));
    }

    [Fact]
    public void A_new_stream_reports_the_changes_since_the_old_one()
    {
        var node = new Node { Id = "a", Hostname = "one", Status = NodeStatus.NodeReady };
        Follow(new() { Services = { Service("db", 1) }, Nodes = { node } }, isWhole: true);

        var told = Follow(new() { Nodes = { new Node(node) { Status = NodeStatus.NodeDown } } }, isWhole: true);

        Assert.Equal(["node update name=one state.new=down state.old=ready", "service remove name=shop_db"], told);
    }

    [Fact]
    public void Secrets_configs_and_networks_have_events_with_the_scope_of_the_swarm()
    {
        var key = new Secret { Stack = "shop", Name = "key", Version = "1" };
        var page = new Secret { Kind = SecretKind.Config, Name = "page" };
        var back = new Network { Id = "back" };
        Follow(new(), isWhole: true);

        var made = _changes.Follow(new() { Secrets = { key, page }, Networks = { back } }, isWhole: false);

        Assert.Equal(
            ["network create back swarm", "secret create shop_key swarm", "config create page swarm"],
            made.Select(told => $"{told.Type} {told.Action} {told.Attributes["name"]} {EventFilter.ScopeOf(told)}"));
        Assert.Equal("secret", Assert.Single(made, new EventFilter(["secret=shop_key"]).Matches).Type);
        Assert.Equal(
            ["secret update name=shop_key"],
            Follow(new() { Secrets = { new Secret(key) { Version = "2" } }, Networks = { back } }));
        Assert.Equal(
            ["config remove name=page", "network remove name=back type=overlay"],
            Follow(new() { RemovedSecrets = { page }, RemovedNetworks = { "back" } }));
    }

    private List<string> Follow(ClusterUpdate update, bool isWhole = false) =>
    [
        .. _changes.Follow(update, isWhole).Select(told => string.Join(' ', told.Attributes
            .Select(fact => $"{fact.Key}={fact.Value}").Order().Prepend($"{told.Type} {told.Action}"))).Order(),
    ];

    private static ServiceStatus Service(string name, int replicas, bool isRemoving = false) => new()
    {
        Service = new()
        {
            Id = $"shop/{name}", Stack = "shop", Name = name, Removing = isRemoving,
            Spec = new() { Name = name, Replicas = replicas, Container = new() { Image = "web" } },
        },
    };
}
