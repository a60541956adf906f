using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Calls;

public sealed class ActorTests
{
    [Fact]
    public async Task A_change_names_its_caller_also_when_another_server_forwards_it()
    {
        var log = new LinesLog();
        await using var group = await ServerGroup.StartAsync(2, loggers: log);
        var leader = await group.LeaderAsync();
        var follower = group.Servers.First(s => s != leader);
        var api = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin, "ada", follower));
        var before = leader.Store.State.Revision;

        var request = new CreateNetworkRequest { Network = new() { Name = "shared" }, RequestId = "r1" };
        await api.CreateNetworkAsync(request, cancellationToken: ServerGroup.Deadline);

        await foreach (var change in leader.Store.WatchAsync(before, ServerGroup.Deadline))
            if (change.Changes.FirstOrDefault(c => c.RequestId == "r1") is { } asked)
            {
                Assert.Equal((ActorKind.ActorPerson, "ada"), (asked.Actor.Kind, asked.Actor.Name));
                break;
            }
        Assert.Contains(log.Lines, l => l.Contains("person ada: create network shared", StringComparison.Ordinal));
    }
}
