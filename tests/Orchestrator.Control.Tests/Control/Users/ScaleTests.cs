using Grpc.Core;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

/// <summary>Scaling changes only the number of replicas, and nothing else changes that number unasked.</summary>
public sealed class ScaleTests
{
    private const string Apply = "Api/ApplyCompose", Scale = "Api/ScaleService";

    [Theory]
    [InlineData(2, 1)]
    [InlineData(5, 5)]
    public async Task The_rollback_of_a_stack_restores_an_applied_number_but_keeps_a_scaled_one(int scaled, int after)
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync(Apply, cluster.Shop());
        await cluster.Owner.AskAsync(Apply, cluster.Shop("scale: 2, command: next"));
        await cluster.Owner.AskAsync(Scale, $"'service':'web','replicas':{scaled}");

        await cluster.Owner.AskAsync("Api/RevertStack", "'stack':'shop'");

        Assert.Equal(after, cluster.State.Services["shop/web"].Spec.Replicas);
    }

    [Fact]
    public async Task Scaling_does_not_promote_a_canary()
    {
        const string Deploy = "deploy: {replicas: 2, update_config: {x-orc-canary: 1, order: start-first}}";
        await using var cluster = await TeamCluster.StartAsync();
        var agent = await cluster.AddNodeAsync();
        await cluster.Owner.AskAsync(Apply, cluster.Shop(Deploy));
        await agent.UntilAsync(_ => agent.Assigned.Count == 2);
        await agent.ReportAsync(ReplicaState.Running, agent.Assigned.Keys);
        await Wait.UntilAsync(() => !cluster.State.Services["shop/web"].IsUnderWay());
        await cluster.Owner.AskAsync(Apply, cluster.Shop($"{Deploy}, command: next"));
        await agent.UntilAsync(_ => agent.Assigned.Count == 3);

        await cluster.Owner.RefusedAsync(Scale, "'service':'web','replicas':1", StatusCode.FailedPrecondition);
        await cluster.Owner.AskAsync(Scale, "'service':'web','replicas':5");

        await agent.UntilAsync(_ => agent.Assigned.Count == 6);
        Assert.Single(agent.Assigned.Values, replica => replica.Spec.Container.Command.Count > 0);
    }
}
