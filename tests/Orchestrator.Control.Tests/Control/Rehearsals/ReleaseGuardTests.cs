using Orchestrator.Model;
using Orchestrator.Tests.Control.Volumes;
using Orchestrator.Tests.Model;
using Xunit;

using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Rehearsals;

/// <summary>A real server saves a database on the node a, beside a service without data.</summary>
[AfterGate]
public sealed class ReleaseGuardTests : IAsyncLifetime
{
    private StandbyCluster _cluster = null!;
    private FakeRegistry _registry = null!;

    private string Image => _cluster.State.Services["shop/db"].Spec.Container.Image;

    private int Running => _cluster.State.Replicas.Values.Count(replica => replica.State() == ReplicaState.Running);

    public async ValueTask InitializeAsync()
    {
        (_cluster, _registry) = (await StartAloneAsync(), await FakeRegistry.StartAsync());
        await _cluster.JoinAsync("a");
        await ApplyAsync("1");
        await Wait.UntilAsync(() => Running == 2);
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _registry.DisposeAsync();
    }

    [Fact]
    public async Task A_new_tag_whose_data_finds_no_room_is_a_risk()
    {
        _cluster["a"].Refuses = call => call.Verb == VolumeVerb.VolumeCopy;

        var refusal = await RefusalAsync(() => ApplyAsync("2"));

        Assert.Matches("service db may convert data that cannot be saved first.*the disk fails.*no-backups", refusal);
        Assert.EndsWith(":1", Image, StringComparison.Ordinal);
        await ApplyAsync("2", "no-backups");
        Assert.EndsWith(":2", Image, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_replica_runs_at_the_switch_which_also_brings_the_earlier_program()
    {
        await ApplyAsync("2");
        var running = new List<int>();
        _cluster["a"].Gate = call =>
        {
            running.AddRange(call is { Verb: VolumeVerb.VolumeMeasure, Unused: true } ? [Running] : []);
            return Task.CompletedTask;
        };

        var answer = await RollBackAsync();

        Assert.Equal([0], running);
        Assert.Equal(answer.Revision, _cluster.Copy("a").RestoredRevision);
        Assert.EndsWith(":1", Image, StringComparison.Ordinal);
        await Wait.UntilAsync(() => Running == 2);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_rollback_that_breaks_off_lets_the_present_programs_run_again(bool losesLeader)
    {
        await ApplyAsync("2");
        var (reached, never) = (new TaskCompletionSource(), new TaskCompletionSource());
        _cluster["a"].Refuses = call => call.Unused;
        _cluster["a"].Gate = call =>
            call.Unused && reached.TrySetResult() && losesLeader ? never.Task : Task.CompletedTask;

        var rollback = RollBackAsync();
        await reached.Task.WaitAsync(Stop);
        await (losesLeader ? _cluster.ReplaceLeaderAsync() : RefusalAsync(() => rollback));

        await Wait.UntilAsync(() => Running == 2);
        Assert.EndsWith(":2", Image, StringComparison.Ordinal);
    }

    private Task<ApplyStackResponse> RollBackAsync() => _cluster.Api.RevertStackAsync(
        new RevertStackRequest { Stack = "shop", WithData = true }, cancellationToken: Stop).ResponseAsync;

    private async Task ApplyAsync(string tag, params string[] accepted)
    {
        var image = _registry.Image[.._registry.Image.LastIndexOf(':')];
        var db = Specs.Service("db", image: $"{image}:{tag}").Mount("data");
        db.Container.Mounts[0].Target = "/var/lib/mysql";
        var spec = Specs.Stack("shop", db, Specs.Service("web", image: _registry.Image)).WithItsVolumes();
        await _cluster.Api.ApplyStackAsync(
            new ApplyStackRequest { Spec = spec, Accept = { accepted } }, cancellationToken: Stop);
        await Wait.UntilAsync(() => _cluster.State.Replicas.Values.Any(replica =>
            replica.State() == ReplicaState.Running && replica.Spec.Container.Image == db.Container.Image));
    }
}
