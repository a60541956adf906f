using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Volumes;

/// <summary>A database runs on the node a with two plain volumes.</summary>
public sealed class VolumeSwitchTests : IAsyncLifetime
{
    private StandbyCluster _cluster = null!;

    private Replica Running => _cluster.State.Replicas.Values.Single(replica => replica.IsLive());

    public async ValueTask InitializeAsync()
    {
        _cluster = await StartAloneAsync();
        await _cluster.JoinAsync("a");
        await _cluster.DoAsync(
            Specs.Put(Specs.Stack("shop", Specs.Service("db").Mount("data").Mount("log")).WithItsVolumes()));
        await _cluster.RunsOnAsync("a");
        await _cluster.JoinAsync("b");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory, InlineData(true), InlineData(false)]
    public async Task No_state_has_the_volumes_of_a_service_on_two_nodes(bool drains)
    {
        var (store, before) = (_cluster.Servers.Servers[0].Store, _cluster.State.Revision);

        await (drains ? DrainAsync() : MoveAsync(Data));

        await _cluster.RunsOnAsync("b");
        var states = await store.WatchAsync(before, Stop).Take((int)(_cluster.State.Revision - before))
            .Select(change => change.State).ToListAsync(Stop);
        Assert.Equal([("a", "a"), ("b", "b")], states.Select(NodesIn).Distinct());
    }

    [Fact]
    public async Task A_script_that_moves_each_volume_by_itself_succeeds()
    {
        Assert.Equal("is on b, together with shop_log", await MoveAsync(Data));
        Assert.Equal("is on b already", await MoveAsync(Log));
    }

    [Fact]
    public async Task A_move_to_a_node_that_the_constraints_exclude_stops_nothing()
    {
        var db = Specs.Service("db").Mount("data").Mount("log").With(spec => spec.Constraints.Add("node.hostname==a"));
        await _cluster.DoAsync(Specs.Put(Specs.Stack("shop", db).WithItsVolumes()));
        var before = Running.Id;

        var refusal = await RefusalAsync(() => MoveAsync(Data));

        Assert.Contains("the constraints of shop/db exclude b", refusal, StringComparison.Ordinal);
        Assert.Equal((before, ("a", "a")), (Running.Id, NodesIn(_cluster.State)));
    }

    [Theory, InlineData(Data), InlineData(Log)]
    public async Task A_failed_last_pass_leaves_all_volumes_where_they_were(string failing)
    {
        _cluster["b"].Refuses = call => call is { Verb: VolumeVerb.VolumeWrite } && call.Name == failing;

        Assert.Contains("the disk fails", await RefusalAsync(DrainAsync), StringComparison.Ordinal);

        await _cluster.RunsOnAsync("a");
        Assert.Equal(("a", "a"), NodesIn(_cluster.State));
        var declined = _cluster["b"].Got(VolumeVerb.VolumeDecline).Select(call => call.Name);
        Assert.Equal([Data, Log], declined.Distinct().Order());

        _cluster["b"].Refuses = _ => false;
        Assert.Equal("is on b", await DrainAsync());
    }

    [Fact]
    public async Task The_leader_moves_the_volumes_after_a_new_constraint()
    {
        var db = Specs.Service("db").Mount("data").Mount("log").With(spec => spec.Constraints.Add("node.hostname==b"));

        await _cluster.DoAsync(Specs.Put(Specs.Stack("shop", db).WithItsVolumes()));

        await _cluster.RunsOnAsync("b");
        Assert.Equal(("b", "b"), NodesIn(_cluster.State));
    }

    [Fact]
    public async Task A_drain_of_all_nodes_is_refused_before_anything_changes()
    {
        var request = new UpdateNodeRequest { Node = "a", DrainedToo = { "b" }, Availability = Availability.Drain };

        var refusal = await RefusalAsync(
            () => _cluster.Api.UpdateNodeAsync(request, cancellationToken: Stop).ResponseAsync);

        Assert.Contains("no other node can run shop/db", refusal, StringComparison.Ordinal);
        Assert.All(_cluster.State.Nodes.Values, node => Assert.Equal(Availability.Active, node.Availability));
    }

    [Fact]
    public async Task A_service_runs_until_the_files_of_a_restore_have_arrived()
    {
        var first = Running.Id;
        using var call = await BeginRestoreAsync(stops: true);
        await Wait.UntilAsync(() => _cluster["a"].Got(VolumeVerb.VolumeWrite).Length == 1);

        Assert.Equal((first, DesiredState.DesiredRunning, ""), (Running.Id, Running.Desired, _cluster.Copy("a").Held));

        await EndArchiveAsync(call);
        await call.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop);
        Assert.Equal(_cluster["a"].Got(VolumeVerb.VolumeWrite)[0].Arrival, _cluster.Copy("a").Arrival);
        Assert.False(_cluster.State.Replicas.GetValueOrDefault(first)?.IsLive() == true);
    }

    [Fact]
    public async Task A_restore_that_may_stop_nothing_fails_before_the_transfer()
    {
        using var call = await BeginRestoreAsync(stops: false);

        var refusal = await RefusalAsync(() => call.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop).AsTask());

        Assert.Contains("add --stop", refusal, StringComparison.Ordinal);
        Assert.Empty(_cluster["a"].Got(VolumeVerb.VolumeWrite));
    }

    [Fact]
    public async Task A_restore_does_not_replace_a_volume_that_has_moved_meanwhile()
    {
        using var call = await BeginRestoreAsync(stops: true);
        await Wait.UntilAsync(() => _cluster["a"].Got(VolumeVerb.VolumeWrite).Length == 1);
        await MoveAsync(Data);

        await EndArchiveAsync(call);

        await RefusalAsync(() => call.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop).AsTask());
        Assert.Equal(("b", "b"), NodesIn(_cluster.State));
    }

    private static (string, string) NodesIn(ClusterState state) =>
        (state.Volumes[Data].Of("shop/db", 1)!.NodeId, state.Volumes[Log].Of("shop/db", 1)!.NodeId);

    private async Task<string> DrainAsync()
    {
        await _cluster.Api.UpdateNodeAsync(
            new UpdateNodeRequest { Node = "a", Availability = Availability.Drain }, cancellationToken: Stop);
        return await LastStepAsync(
            _cluster.Api.MoveVolumesAway(new MoveVolumesAwayRequest { Node = "a" }, cancellationToken: Stop));
    }

    private Task<string> MoveAsync(string volume) => LastStepAsync(_cluster.Api.MoveVolume(
        new MoveVolumeRequest { Name = volume, To = "b", Stop = true }, cancellationToken: Stop));

    private async Task<AsyncDuplexStreamingCall<RestoreVolumeRequest, VolumeProgress>> BeginRestoreAsync(bool stops)
    {
        var call = _cluster.Api.RestoreVolume(cancellationToken: Stop);
        var start = new SnapshotVolumeRequest { Name = Data, Stop = stops };
        await call.RequestStream.WriteAsync(new RestoreVolumeRequest { Start = start }, Stop);
        return call;
    }

    private static Task EndArchiveAsync(AsyncDuplexStreamingCall<RestoreVolumeRequest, VolumeProgress> call) =>
        call.RequestStream.WriteAsync(new RestoreVolumeRequest { Data = new VolumeData { End = true } }, Stop);
}
