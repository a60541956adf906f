using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Tests.Model;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Volumes;

/// <summary>Each call that would hide data changes nothing until it accepts that very risk.</summary>
[AfterGate]
public sealed class RiskGateTests : IAsyncLifetime
{
    private FakeRegistry _registry = null!;

    private string Image => _registry.Image;

    public async ValueTask InitializeAsync() => _registry = await FakeRegistry.StartAsync();

    public ValueTask DisposeAsync() => _registry.DisposeAsync();

    [Theory]
    [InlineData("apply")]
    [InlineData("text")]
    [InlineData("part")]
    public async Task A_change_passes_only_with_the_id_of_its_risk(string way)
    {
        await using var cluster = await StartAsync();
        var revision = cluster.State.Stacks["shop"].Revision;

        var refusal = await Assert.ThrowsAsync<RpcException>(() => ChangeAsync(cluster, way, []));
        var id = Assert.Single(RiskTrailer.Read(refusal));
        await Assert.ThrowsAsync<RpcException>(() => ChangeAsync(cluster, way, ["0a1b2c3d"]));

        Assert.Equal(StatusCode.FailedPrecondition, refusal.StatusCode);
        Assert.Contains("`orc volume rename shop_data shop_files`", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(revision, cluster.State.Stacks["shop"].Revision);
        await ChangeAsync(cluster, way, [id]);
        await Wait.UntilAsync(() => cluster.State.Volumes.GetValueOrDefault("shop_files")?.Copies[0].Filled == true);
    }

    [Fact]
    public async Task A_script_accepts_a_kind_and_an_id_that_is_not_needed_does_no_harm()
    {
        await using var cluster = await StartAsync();

        await Assert.ThrowsAsync<RpcException>(() => ChangeAsync(cluster, "apply", ["second-writer"]));
        var answer = await ChangeAsync(cluster, "apply", ["0a1b2c3d", "other-data"]);

        Assert.Contains(answer.Warnings, text => text.EndsWith("(risk: other-data)", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_note_stops_no_client_that_still_sends_asks()
    {
        await using var cluster = await StartAsync();
        foreach (var node in cluster.State.Nodes.Keys)
            cluster[node].Examined = new ExaminePathsResponse { Paths = { ["/srv/media"] = NodePath.PathAbsent } };
        Task<ApplyStackResponse> ApplyAsync(string name)
        {
            var spec = Specs.Stack(name, Specs.Service(name, image: Image).Bind("/srv/media"));
            var request = new ApplyStackRequest { Spec = spec, Asks = true };
            return cluster.Api.ApplyStackAsync(request, cancellationToken: Stop).ResponseAsync;
        }
        await ApplyAsync("fetch");

        Assert.Contains("as service fetch of stack fetch does", Assert.Single((await ApplyAsync("play")).Warnings));
    }

    [Fact]
    public async Task An_undo_and_a_rollback_to_older_files_are_refused()
    {
        await using var cluster = await StartAsync();
        var plan = await cluster.Api.PlanStackAsync(new() { Spec = Renamed() }, cancellationToken: Stop);
        await ChangeAsync(cluster, "apply", [Assert.Single(plan.Risks).Id]);
        await Wait.UntilAsync(() => cluster.State.Volumes.GetValueOrDefault("shop_files")?.Copies[0].Filled == true);
        var undo = new SteerRolloutRequest { Service = "shop/db", Verb = RolloutVerb.RolloutUndo };

        string[] refusals =
        [
            await RefusalAsync(() => cluster.Api.SteerRolloutAsync(undo, cancellationToken: Stop).ResponseAsync),
            await RefusalAsync(
                () => cluster.Api.RevertStackAsync(new() { Stack = "shop" }, cancellationToken: Stop).ResponseAsync),
        ];

        Assert.All(refusals, text => Assert.Contains("its data in volume shop_files", text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_renamed_volume_keeps_its_standby_and_answers_to_both_names()
    {
        await using var cluster = await StartAsync();
        var epoch = cluster.Group.Record.Epoch;

        var rename = new RenameVolumeRequest { Name = Data, To = "shop/files" };
        await LastStepAsync(cluster.Api.RenameVolume(rename, cancellationToken: Stop));
        await ChangeAsync(cluster, "apply", []);

        await Wait.UntilAsync(() => cluster.State.Services["shop/db"].Rollout.State == RolloutState.RolloutComplete);
        Assert.Equal((epoch, "b"), (cluster.Group.Record.Epoch, cluster.Group.Record.NodeId));
        var listed = await cluster.Api.ListVolumesAsync(new() { Names = { "shop_files" } }, cancellationToken: Stop);
        Assert.Equal((Data, "shop/db.1"), (listed.Volumes.Single().Name, listed.Volumes.Single().UsedBy.Single()));
    }

    [Theory, InlineData("", 1), InlineData("\n", 1), InlineData("other", 0)]
    public async Task A_secret_that_becomes_empty_is_a_risk(string content, int risks)
    {
        await using var cluster = await StartAsync();
        var spec = Specs.Stack("mail", Specs.Service("web", image: Image)).WithSecret("web", "password", "");
        spec.Secrets[0].Content = ByteString.CopyFromUtf8("sesame");
        await cluster.Api.ApplyStackAsync(new ApplyStackRequest { Spec = spec }, cancellationToken: Stop);
        spec.Secrets[0].Content = ByteString.CopyFromUtf8(content);

        var plan = await cluster.Api.PlanStackAsync(new PlanStackRequest { Spec = spec }, cancellationToken: Stop);

        Assert.Equal(risks, plan.Risks.Count);
    }

    [Fact]
    public async Task A_database_is_not_scaled_to_two_servers_on_one_volume()
    {
        await using var cluster = await StartAsync();
        var db = Specs.Service("db", image: Image).Mount("data");
        db.Container.Mounts[0].Target = "/var/lib/mysql";
        var apply = new ApplyStackRequest { Spec = Specs.Stack("blog", db).WithItsVolumes() };
        await cluster.Api.ApplyStackAsync(apply, cancellationToken: Stop);
        var scale = new ScaleServiceRequest { Service = "blog/db", Replicas = 2 };

        var said = await RefusalAsync(
            () => cluster.Api.ScaleServiceAsync(scale, cancellationToken: Stop).ResponseAsync);

        Assert.Contains("destroys a database", said);
    }

    [Fact]
    public async Task A_pasted_file_with_a_changed_name_stops_but_a_second_copy_does_not()
    {
        await using var cluster = await StartAsync();
        Task<ApplyStackResponse> PasteAsync(string name, string stack)
        {
            var text = $"name: {name}\nservices: {{db: {{image: '{Image}', volumes: ['rows:/rows']}}}}\n"
                + "volumes: {rows: }";
            var project = new ComposeProject { Stack = stack, Compose = text };
            return cluster.Api.ApplyComposeAsync(project, cancellationToken: Stop).ResponseAsync;
        }
        await PasteAsync("blog", "blog");
        await Wait.UntilAsync(() => cluster.State.Volumes.GetValueOrDefault("blog_rows")?.Copies[0].Filled == true);

        await PasteAsync("blog", "staging");

        Assert.Contains("`orc stack rename blog news`", await RefusalAsync(() => PasteAsync("news", "news")));
    }

    private StackSpec Renamed()
    {
        var database = Specs.Service("db", image: Image).With(db => db.FenceAfterMs = 3_600_000);
        foreach (var (source, target) in new[] { ("files", "/data"), ("log", "/log") })
            database.Container.Mounts.Add(new MountSpec { Source = source, Target = target, Standby = new() });
        return Specs.Stack("shop", database).WithItsVolumes();
    }

    private Task<ApplyStackResponse> ChangeAsync(StandbyCluster cluster, string way, string[] accepted) =>
        (way switch
        {
            "apply" => cluster.Api.ApplyStackAsync(
                new ApplyStackRequest { Spec = Renamed(), Accept = { accepted } }, cancellationToken: Stop),
            "part" => cluster.Api.ApplyStackPartAsync(
                new ApplyStackPartRequest { Spec = Renamed(), Accept = { accepted } }, cancellationToken: Stop),
            _ => cluster.Api.ApplyComposeAsync(
                new ComposeProject
                {
                    Stack = "shop", Accept = { accepted },
                    Compose = $"services: {{db: {{image: '{Image}', volumes: ['files:/data', 'log:/log']}}}}\n"
                        + "volumes: {files: , log: }",
                },
                cancellationToken: Stop),
        }).ResponseAsync;
}
