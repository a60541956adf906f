using Orchestrator.Control;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Membership;

[AfterGate]
public sealed class SurvivingServerTests
{
    [Fact]
    public async Task One_of_three_servers_continues_alone_and_the_others_cannot_come_back_with_their_data()
    {
        await using var group = new ServerGroup();
        var options = await StartThreeAsync(group);
        await CreateSecretAsync(group, "before");
        await StopAllAsync(group);

        await Assert.ThrowsAsync<ServerStartException>(
            () => SurvivingServer.ContinueAsync(group.Options().DataDirectory, true, ServerGroup.Deadline));
        var consequences = await SurvivingServer.ContinueAsync(options[1].DataDirectory, true, ServerGroup.Deadline);
        Assert.Contains($"127.0.0.1:{options[0].RaftPort}", consequences[0], StringComparison.Ordinal);
        var survivor = await group.AddAsync(options[1]);
        Assert.Equal([survivor.Id], survivor.Store.State.Cluster!.Servers.Select(s => s.Id));
        await CreateSecretAsync(group, "after");

        var refusal = await Assert.ThrowsAsync<ServerStartException>(() => group.AddAsync(options[0]));
        Assert.Contains("the cluster has continued without this server", refusal.Message, StringComparison.Ordinal);
        Assert.Contains($"--join {survivor.ApiAddress}", refusal.Message, StringComparison.Ordinal);
        // The refused server has saved the refusal. So it does not start either while the survivor is down and cannot
        // refuse it.
        await group.StopAsync(survivor);
        await Assert.ThrowsAsync<ServerStartException>(() => group.AddAsync(options[0]));

        survivor = await group.AddAsync(options[1]);
        Assert.Equal(2, survivor.Store.State.Secrets.Count);
        Directory.Delete(options[0].DataDirectory, recursive: true);
        await group.AddAsync(
            options[0] with { Join = [survivor.ApiAddress], Token = survivor.Store.State.Cluster!.ServerToken });
        Assert.Equal(2, (await group.LeaderAsync()).Store.Members.Count);
    }

    [Fact]
    public async Task Two_servers_that_start_before_the_survivor_stop_when_it_answers()
    {
        await using var group = new ServerGroup();
        var options = await StartThreeAsync(group);
        await StopAllAsync(group);
        await SurvivingServer.ContinueAsync(options[2].DataDirectory, true, ServerGroup.Deadline);
        var survivor = await group.AddAsync(options[2]);
        await group.StopAsync(survivor);

        var others = await Task.WhenAll(group.AddAsync(options[0]), group.AddAsync(options[1]));
        await group.LeaderAsync();
        survivor = await group.AddAsync(options[2]);
        // The follower asks the survivor only after it has lost its leader.
        await Task.WhenAll(others.Select(async other =>
        {
            await Assert.ThrowsAsync<ServerStartException>(() => other.Completion.WaitAsync(ServerGroup.Deadline));
            await group.StopAsync(other);
        }));
        Assert.True(survivor.Store.IsLeader);
        Assert.Equal([survivor.Id], survivor.Store.State.Cluster!.Servers.Select(s => s.Id));
    }

    [Fact]
    public async Task A_server_is_not_given_up_while_it_runs_and_nothing_happens_without_consent()
    {
        await using var group = new ServerGroup();
        var options = await StartThreeAsync(group);
        await group.StopAsync(group.Servers[2]);
        var refusal = await Assert.ThrowsAsync<ServerStartException>(
            () => SurvivingServer.ContinueAsync(options[2].DataDirectory, true, ServerGroup.Deadline));
        Assert.Contains("still runs", refusal.Message, StringComparison.Ordinal);

        await StopAllAsync(group);
        await SurvivingServer.ContinueAsync(options[2].DataDirectory, false, ServerGroup.Deadline);
        await Task.WhenAll(options.Select(group.AddAsync));
        Assert.Equal(3, (await group.LeaderAsync()).Store.Members.Count);
    }

    [Fact]
    public async Task A_server_does_not_continue_alone_if_the_others_run_again_before_it_starts()
    {
        await using var group = new ServerGroup();
        var options = await StartThreeAsync(group);
        await StopAllAsync(group);
        await SurvivingServer.ContinueAsync(options[2].DataDirectory, true, ServerGroup.Deadline);
        await Task.WhenAll(group.AddAsync(options[0]), group.AddAsync(options[1]));

        var refusal = await Assert.ThrowsAsync<ServerStartException>(() => group.AddAsync(options[2]));

        Assert.Contains("runs again", refusal.Message, StringComparison.Ordinal);
        await group.AddAsync(options[2]);
        Assert.Equal(3, (await group.LeaderAsync()).Store.Members.Count);
    }

    [Fact]
    public async Task A_server_with_damaged_or_incomplete_data_does_not_continue_alone()
    {
        await using var group = new ServerGroup();
        var options = await StartThreeAsync(group);
        await StopAllAsync(group);
        var stores = options.Select(o => Path.Combine(o.DataDirectory, "server", "store")).ToList();

        // A server that gets a new copy only to change its address still has all of its data, so it may continue alone.
        ReplicatedStore.RequestNewCopy(stores[1]);
        await SurvivingServer.ContinueAsync(options[1].DataDirectory, false, ServerGroup.Deadline);
        new DivergedData(stores[1]).Mark();
        await AssertRefusedAsync(options[1], "damaged or incomplete");
        await File.WriteAllBytesAsync(Path.Combine(stores[2], "wal", "checkpoint"), [], ServerGroup.Deadline);
        await AssertRefusedAsync(options[2], "checkpoint is damaged");
    }

    private static async Task AssertRefusedAsync(ServerOptions options, string reason)
    {
        var refusal = await Assert.ThrowsAsync<ServerStartException>(
            () => SurvivingServer.ContinueAsync(options.DataDirectory, true, ServerGroup.Deadline));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(options.DataDirectory, "server", "continues-alone")));
    }

    internal static async Task<ServerOptions[]> StartThreeAsync(ServerGroup group)
    {
        ServerOptions[] options = [group.Options(), group.Options(), group.Options()];
        var first = await group.AddAsync(options[0]);
        foreach (var joiner in options[1..])
            await group.AddAsync(
                joiner with { Join = [first.ApiAddress], Token = first.Store.State.Cluster!.ServerToken });
        // Two servers are a majority, so the third may have nothing but the snapshot with which it has joined.
        await Wait.UntilAsync(() => group.Servers.All(server => server.Store.State.Cluster?.Servers.Count == 3));
        await Wait.UntilAsync(() => options.All(KnowsThree));
        return options;
    }

    // A server that has joined writes the context file a moment after its start.
    private static bool KnowsThree(ServerOptions options) =>
        Path.Combine(options.DataDirectory, "admin.json") is var context
        && File.Exists(context) && AdminContext.Load(context).Servers.Count == 3;

    internal static async Task CreateSecretAsync(ServerGroup group, string name)
    {
        var admin = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin));
        var request = new CreateSecretRequest { Name = name, Content = Google.Protobuf.ByteString.CopyFromUtf8("x") };
        await admin.CreateSecretAsync(request, cancellationToken: ServerGroup.Deadline);
    }

    private static async Task StopAllAsync(ServerGroup group)
    {
        foreach (var server in group.Servers.ToList())
            await group.StopAsync(server);
    }
}
