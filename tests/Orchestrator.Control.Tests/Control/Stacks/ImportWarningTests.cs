using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Stacks;

[AfterGate]
public sealed class ImportWarningTests
{
    private const string Script = "/p/start.sh";

    [Fact]
    public async Task A_service_with_project_files_is_named_only_if_the_plan_replaces_it()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var (api, store) = (new ApiClient(group.Channel(Role.Admin)), group.Servers[0].Store);
        var node = Specs.Node(4, 4096);
        var db = Specs.Service("db").Bind(Script, readOnly: true).Mount("data");
        var spec = Specs.Stack("shop", db.With(s => s.Container.PullPolicy = "never")).WithItsVolumes();
        await api.ApplyStackAsync(
            new ApplyStackRequest { Spec = spec, Files = Offer("one") }, cancellationToken: ServerGroup.Deadline);
        using var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1", node);
        await agent.UntilAsync(_ => agent.Assigned.Count == 1);
        var starting = new Observed { State = ReplicaState.Running, Health = Health.Starting };
        await agent.ReportAsync(
            new SetObservedReport { ReplicaId = agent.Assigned.Keys.Single(), Observed = starting });
        await Wait.UntilAsync(() => store.State.Replicas.Values.Any(replica => replica.MayBeImporting()));

        var plans = await Task.WhenAll(PlanAsync("one"), PlanAsync("two"));

        Assert.Empty(plans[0].Warnings);
        Assert.Contains("this change stops db.1", Assert.Single(plans[1].Warnings), StringComparison.Ordinal);

        Task<PlanStackResponse> PlanAsync(string content) => api.PlanStackAsync(
            new PlanStackRequest { Spec = spec, Files = Offer(content) },
            cancellationToken: ServerGroup.Deadline).ResponseAsync;
    }

    private static ProjectOffer Offer(string content)
    {
        var archive = ByteString.CopyFromUtf8(content);
        var path = new OfferedPath
        {
            Path = Script, Sources = { Script }, Delivery = Delivery.ReadOnlyFile, Archive = archive,
            Digest = ByteString.CopyFrom(SHA256.HashData(archive.Span)),
        };
        return new ProjectOffer { Paths = { path } };
    }
}
