using Orchestrator.Control;
using Orchestrator.Control.Hosting;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Membership;

[AfterGate]
public sealed class MovingTests
{
    [Fact]
    public async Task Each_of_three_servers_gets_another_address_and_the_cluster_keeps_working()
    {
        await using var group = new ServerGroup();
        var options = await SurvivingServerTests.StartThreeAsync(group);
        for (var i = 0; i < options.Length; i++)
        {
            var id = group.Servers[0].Id;
            await group.StopAsync(group.Servers[0]);
            options[i] = options[i] with { ApiPort = TestPorts.Next(), RaftPort = TestPorts.Next() };
            var moved = await group.AddAsync(options[i]);
            await Wait.UntilAsync(() => IsKnown(group, moved) && options.All(o => AdminContext.Load(
                Path.Combine(o.DataDirectory, "admin.json")).Servers.Contains(moved.ApiAddress)));
            Assert.Equal(id, moved.Id);
            await SurvivingServerTests.CreateSecretAsync(group, $"secret{i}");
        }
        var state = (await group.LeaderAsync()).Store.State;
        var addresses = state.Cluster!.Servers.Select(s => s.ApiAddress);
        Assert.Equal(3, state.Secrets.Count);
        Assert.Equal(options.Select(o => $"127.0.0.1:{o.ApiPort}").Order(), addresses.Order());
        var members = (await group.LeaderAsync()).Store.Members;
        Assert.Equal(options.Select(o => $"127.0.0.1:{o.RaftPort}").Order(), members.Order());
    }

    [Fact]
    public async Task A_single_server_gets_another_address()
    {
        await using var group = new ServerGroup();
        var options = group.Options();
        await group.StopAsync(await group.AddAsync(options));
        options = options with { RaftPort = TestPorts.Next(), ApiPort = TestPorts.Next() };
        var moved = await group.AddAsync(options);
        Assert.Equal(moved.ApiAddress, Assert.Single(moved.Store.State.Cluster!.Servers).ApiAddress);
        Assert.Equal([moved.ApiAddress], AdminContext.Load(Path.Combine(options.DataDirectory, "admin.json")).Servers);
        await group.AddAsync(group.JoinOptions());
        Assert.Equal(2, (await group.LeaderAsync()).Store.Members.Count);
    }

    [Fact]
    public async Task A_server_starts_with_a_damaged_context_and_replaces_it()
    {
        await using var group = new ServerGroup();
        var options = group.Options();
        await group.StopAsync(await group.AddAsync(options));
        var path = Path.Combine(options.DataDirectory, "admin.json");
        await File.WriteAllTextAsync(path, "", ServerGroup.Deadline);
        var server = await group.AddAsync(options);
        await Wait.UntilAsync(() => new FileInfo(path).Length > 0);
        Assert.Equal([server.ApiAddress], AdminContext.Load(path).Servers);
    }

    [Fact]
    public async Task A_server_of_two_keeps_its_address()
    {
        await using var group = new ServerGroup();
        await group.AddAsync(group.Options());
        var options = group.JoinOptions();
        var joined = await group.AddAsync(options);
        await Wait.UntilAsync(() => joined.Store.Members.Count == 2);
        await group.StopAsync(joined);
        var refusal = await Assert.ThrowsAsync<ServerStartException>(
            () => group.AddAsync(options with { RaftPort = TestPorts.Next() }));
        Assert.Contains("while the cluster has two servers", refusal.Message, StringComparison.Ordinal);
        await group.AddAsync(options);
        await SurvivingServerTests.CreateSecretAsync(group, "after");
    }

    [Fact]
    public async Task A_server_keeps_its_address_until_it_knows_that_it_is_a_member()
    {
        await using var group = new ServerGroup();
        var options = group.Options();
        await group.StopAsync(await group.AddAsync(options));
        File.Delete(Path.Combine(options.DataDirectory, "server", "store", "members"));
        var refusal = await Assert.ThrowsAsync<ServerStartException>(
            () => group.AddAsync(options with { RaftPort = TestPorts.Next() }));
        Assert.Contains("has not joined the cluster completely", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_of_three_keeps_its_address_while_another_one_is_down()
    {
        await using var group = new ServerGroup();
        var options = await SurvivingServerTests.StartThreeAsync(group);
        await group.StopAsync(group.Servers[2]);
        await group.StopAsync(group.Servers[1]);
        var refusal = await Assert.ThrowsAsync<ServerStartException>(
            () => group.AddAsync(options[1] with { RaftPort = TestPorts.Next() }));
        Assert.Contains($"127.0.0.1:{options[2].RaftPort} does not answer", refusal.Message, StringComparison.Ordinal);
        await group.AddAsync(options[1]);
        await SurvivingServerTests.CreateSecretAsync(group, "after");
    }

    [Fact]
    public async Task A_new_address_for_clients_is_known_to_the_others()
    {
        await using var group = new ServerGroup();
        var options = await SurvivingServerTests.StartThreeAsync(group);
        await group.StopAsync(group.Servers[2]);
        var moved = await group.AddAsync(options[2] with { ApiPort = TestPorts.Next(), Hostname = "renamed" });
        await Wait.UntilAsync(() => IsKnown(group, moved));
        Assert.Contains(group.Servers[0].Store.State.Cluster!.Servers, s => s.Hostname == "renamed");
    }

    private static bool IsKnown(ServerGroup group, ControlServer server) => group.Servers.All(
        s => s.Store.State.Cluster is { Servers.Count: 3 } cluster
            && cluster.Servers.Any(m => m.ApiAddress == server.ApiAddress));
}
