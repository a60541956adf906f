using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Secrets;

[AfterGate]
public sealed class SecretTests
{
    private const string Value = "correct horse battery staple";

    [Fact]
    public async Task A_content_is_sealed_on_its_way_in_and_opened_for_the_node_that_uses_it_alone()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        var first = await api.ApplyStackAsync(new() { Spec = Stack(Value) }, cancellationToken: ServerGroup.Deadline);
        var plan = await api.PlanStackAsync(new() { Spec = Stack(Value) }, cancellationToken: ServerGroup.Deadline);

        Assert.All(plan.Actions, a => Assert.Equal(PlannedVerb.Unchanged, a.Verb));
        Assert.DoesNotContain(Text(Value), first + plan.ToString() + group.Servers[0].Store.State.ToSnapshot(), StringComparison.Ordinal);
        var replica = await PlaceAsync(group);
        var answer = await Dispatcher(group, "n1").GetSecretsAsync(new() { ReplicaId = replica }, cancellationToken: ServerGroup.Deadline);
        Assert.Equal(Value, Assert.Single(answer.Secrets).Content.ToStringUtf8());
        var refusal = await Assert.ThrowsAsync<RpcException>(async () => await Dispatcher(group, "n2").GetSecretsAsync(new() { ReplicaId = replica }, cancellationToken: ServerGroup.Deadline));
        Assert.Equal(StatusCode.NotFound, refusal.StatusCode);
    }

    [Fact]
    public async Task Every_server_that_joins_can_open_them()
    {
        await using var group = await ServerGroup.StartAsync(3);
        var api = new ApiClient(group.Channel(Role.Admin));
        await api.CreateSecretAsync(new() { Kind = SecretKind.Config, Name = "motd", Content = ByteString.CopyFromUtf8(Value) }, cancellationToken: ServerGroup.Deadline);
        await group.StopAsync(await group.LeaderAsync());
        await group.LeaderAsync();

        var configs = await api.ListSecretsAsync(new() { Kind = SecretKind.Config, Name = "motd" }, cancellationToken: ServerGroup.Deadline);

        Assert.Equal(Value, Assert.Single(configs.Secrets).Content.ToStringUtf8());
    }

    [Fact]
    public async Task A_secret_of_the_cluster_is_found_by_its_name_and_never_shown()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        var spec = Stack("").With(s => s.Secrets[0].ExternalName = "shared");
        var refusal = await Assert.ThrowsAsync<RpcException>(async () => await api.ApplyStackAsync(new() { Spec = spec }, cancellationToken: ServerGroup.Deadline));
        Assert.Contains("orc secret create shared FILE", refusal.Status.Detail, StringComparison.Ordinal);
        await api.CreateSecretAsync(new() { Name = "shared", Content = ByteString.CopyFromUtf8(Value) }, cancellationToken: ServerGroup.Deadline);
        await api.ApplyStackAsync(new() { Spec = spec }, cancellationToken: ServerGroup.Deadline);

        var known = Assert.Single((await api.ListSecretsAsync(new() { Name = "shared" }, cancellationToken: ServerGroup.Deadline)).Secrets);

        Assert.Equal(("shop/web", 0, 0), (known.UsedBy.Single(), known.Content.Length, known.Secret.Sealed.Length));
        Assert.Equal(known.Secret.Version, group.Servers[0].Store.State.Services["shop/web"].Spec.Container.Secrets[0].Version);
    }

    [Fact]
    public async Task A_config_of_a_stack_is_found_by_the_stacks_name_and_its_own()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        var spec = Stack(Value);
        spec.Secrets[0].Kind = spec.Services[0].Container.Secrets[0].Kind = SecretKind.Config;
        await api.ApplyStackAsync(new() { Spec = spec }, cancellationToken: ServerGroup.Deadline);

        var found = await api.ListSecretsAsync(new() { Kind = SecretKind.Config, Name = "shop/key" }, cancellationToken: ServerGroup.Deadline);

        Assert.Equal(Value, Assert.Single(found.Secrets).Content.ToStringUtf8());
        var refusal = await Assert.ThrowsAsync<RpcException>(async () => await api.ListSecretsAsync(new() { Kind = SecretKind.Config, Name = "key" }, cancellationToken: ServerGroup.Deadline));
        Assert.Contains("did you mean shop/key?", refusal.Status.Detail, StringComparison.Ordinal);
    }

    private static StackSpec Stack(string content) => Specs.Stack("shop", Specs.Service("web").With(s => s.Container.PullPolicy = "never"))
        .WithSecret("web", "key", "").With(s => s.Secrets[0].Content = ByteString.CopyFromUtf8(content));

    // Returns the Base64 text with which Protobuf prints these bytes.
    private static string Text(string content) => Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(content)).TrimEnd('=')[..^1];

    private static Dispatcher.DispatcherClient Dispatcher(ServerGroup group, string node) => new(group.Channel(Role.Agent, node));

    /// <returns>The id of the replica on node n1.</returns>
    private static async Task<string> PlaceAsync(ServerGroup group)
    {
        var store = group.Servers[0].Store;
        var put = new PutNode { Id = "n1", Hostname = "n1", Description = Specs.Node(4, 4096) };
        await store.ProposeAsync(new Change { Operations = { new Operation { PutNode = put }, new Operation { SetNodeStatus = new() { NodeId = "n1", Status = NodeStatus.NodeReady } } } }, ServerGroup.Deadline);
        while (true)
        {
            if (store.State.Replicas.Values.FirstOrDefault(r => r.NodeId == "n1") is { } replica)
                return replica.Id;
            await store.WaitForRevisionAfterAsync(store.State.Revision, ServerGroup.Deadline);
        }
    }
}
