using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Images;

public sealed class RegistryLoginTests
{
    [Fact]
    public async Task An_image_behind_a_password_is_applied_after_a_login_and_its_node_can_pull_it()
    {
        await using var registry = await FakeRegistry.StartAsync();
        registry.Guard = "ops:first";
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        var apply = new ApplyStackRequest { Spec = Specs.Stack("shop", Specs.Service("web").With(s => s.Container.Image = registry.Image)) };
        var refusal = await Assert.ThrowsAsync<RpcException>(async () => await api.ApplyStackAsync(apply, cancellationToken: ServerGroup.Deadline));
        Assert.Contains("unauthorized", refusal.Status.Detail, StringComparison.Ordinal);

        await LoginAsync(api, registry, "first");
        await api.ApplyStackAsync(apply, cancellationToken: ServerGroup.Deadline);

        using var node = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1");
        await node.UntilAsync(_ => node.Assigned.Count > 0);
        var agent = new Dispatcher.DispatcherClient(group.Channel(Role.Agent, "n1"));
        Assert.Equal(("ops", "first"), await PulledWithAsync(agent, registry.Address));
        Assert.Equal(("", ""), await PulledWithAsync(agent, "elsewhere.example.org"));
        // Some registries issue passwords for a few hours only. They can be replaced without changing a stack.
        registry.Guard = "ops:second";
        await LoginAsync(api, registry, "second");
        Assert.Equal(("ops", "second"), await PulledWithAsync(agent, registry.Address));
        Assert.DoesNotContain("second", group.Servers[0].Store.State.ToSnapshot().ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_saved_login_for_another_name_of_Docker_Hub_is_used_and_removed()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var store = group.Servers[0].Store;
        var login = new Secret
        {
            Kind = SecretKind.Login, Name = "index.docker.io", Version = "v1", Labels = { ["username"] = "ops" },
        };
        var put = new Change { Operations = { new Operation { PutSecret = new() { Secret = login } } } };
        Assert.Null((await store.ProposeAsync(put, ServerGroup.Deadline)).Refusal);
        Assert.Single(Orchestrator.Control.Secrets.RegistryLogins.For(store.State, "docker.io"));

        await new ApiClient(group.Channel(Role.Admin)).RemoveSecretAsync(
            new() { Kind = SecretKind.Login, Name = "registry-1.docker.io" }, cancellationToken: ServerGroup.Deadline);

        Assert.Empty(Orchestrator.Control.Secrets.RegistryLogins.For(store.State, "docker.io"));
    }

    [Fact]
    public async Task A_node_gets_only_the_login_of_its_own_images()
    {
        await using var registry = await FakeRegistry.StartAsync();
        registry.Guard = "ops:first";
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        await LoginAsync(api, registry, "first");
        var channel = group.Channel(Role.Agent, "n1");
        using var agent = await FakeAgent.RegisterAsync(channel, "n1");
        var client = new Dispatcher.DispatcherClient(channel);
        await agent.UntilAsync(m => m.Registered is not null);
        Assert.Equal(("", ""), await PulledWithAsync(client, registry.Address));

        var spec = Specs.Stack("shop", Specs.Service("web").With(s => s.Container.Image = registry.Image));
        await api.ApplyStackAsync(new() { Spec = spec }, cancellationToken: ServerGroup.Deadline);
        await agent.UntilAsync(_ => agent.Assigned.Count > 0);

        Assert.Equal(("ops", "first"), await PulledWithAsync(client, registry.Address));
    }

    [Theory]
    [InlineData("LocalBuilds/Build", "'options':{'dockerfile':'FROM IMAGE'}", "ops")]
    [InlineData("LocalBuilds/Build", @"'options':{'dockerfile':'ARG A\nFROM $A','buildArgs':{'A':'IMAGE'}}", "ops")]
    [InlineData("LocalBuilds/Build", @"'options':{'dockerfile':'FROM scratch\nCOPY --from=IMAGE /a /'}", "ops")]
    [InlineData("LocalBuilds/Build", "'options':{'dockerfile':'FROM scratch','cacheFrom':['IMAGE']}", "ops")]
    [InlineData("LocalBuilds/Build", "'options':{'dockerfile':'FROM elsewhere.example.org/app:1'}", "")]
    [InlineData("LocalImages/Pull", "'reference':'IMAGE'", "ops")]
    [InlineData("LocalImages/Push", "'reference':'IMAGE'", "ops")]
    [InlineData("LocalImages/Pull", "'reference':'elsewhere.example.org/app:1'", "")]
    public async Task A_node_has_a_login_only_during_the_call_that_needs_it(string method, string request, string user)
    {
        await using var cluster = await TeamCluster.StartAsync();
        await LoginAsync(new ApiClient(cluster.Group.Channel(Role.Admin)), cluster.Registry, "first");
        var node = await cluster.AddNodeAsync();
        async Task<string> UserOfAsync(string id) => (await PulledWithAsync(
            new Dispatcher.DispatcherClient(cluster.Group.Channel(Role.Agent, id)), cluster.Registry.Address)).Item1;
        var owner = cluster.Group.Channel(Role.Admin).Intercept(_ => new Metadata { { BuildNodes.Header, "n1" } });

        using (await new JsonCaller(owner).OpenAsync(method, request.Replace("IMAGE", cluster.Image)))
        {
            await node.UntilAsync(message => message.OpenStream is not null);
            Assert.Equal((user, ""), (await UserOfAsync("n1"), await UserOfAsync("n2")));
        }

        await Wait.UntilAsync(async () => await UserOfAsync("n1") == "");
    }

    [Fact]
    public async Task A_node_gets_the_login_of_the_registry_to_which_its_image_redirects()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await using var target = await FakeRegistry.StartAsync();
        var api = new ApiClient(cluster.Group.Channel(Role.Admin));
        target.Guard = "ops:second";
        await LoginAsync(api, cluster.Registry, "first");
        await LoginAsync(api, target, "second");
        var node = await cluster.AddNodeAsync();
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop());
        await node.UntilAsync(_ => node.Assigned.Count > 0);
        var agent = new Dispatcher.DispatcherClient(cluster.Group.Channel(Role.Agent, "n1"));
        Assert.Equal(("", ""), await PulledWithAsync(agent, target.Address));

        cluster.Registry.RedirectsTo = target.Address;

        Assert.Equal(("ops", "second"), await PulledWithAsync(agent, target.Address));
    }

    [Fact]
    public async Task A_password_that_the_registry_does_not_accept_is_refused_at_once()
    {
        await using var registry = await FakeRegistry.StartAsync();
        registry.Guard = "ops:right";
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));

        var refusal = await Assert.ThrowsAsync<RpcException>(() => LoginAsync(api, registry, "wrong"));

        Assert.Equal($"registry {registry.Address} does not accept user ops with this password", refusal.Status.Detail);
        Assert.Empty((await api.ListSecretsAsync(new() { Kind = SecretKind.Login }, cancellationToken: ServerGroup.Deadline)).Secrets);
    }

    private static async Task LoginAsync(ApiClient api, FakeRegistry registry, string password) => await api.CreateSecretAsync(
        new() { Kind = SecretKind.Login, Name = registry.Address, Content = ByteString.CopyFromUtf8(password), Replace = true, Labels = { ["username"] = "ops" } },
        cancellationToken: ServerGroup.Deadline);

    private static async Task<(string, string)> PulledWithAsync(Dispatcher.DispatcherClient agent, string registry)
    {
        var login = await agent.GetLoginAsync(new() { Registry = registry }, cancellationToken: ServerGroup.Deadline);
        return (login.Username, login.Password);
    }
}
