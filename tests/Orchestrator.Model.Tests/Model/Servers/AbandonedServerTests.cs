using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Servers;

public sealed class AbandonedServerTests
{
    private readonly FakeCluster _cluster = new();

    [Fact]
    public void The_survivor_stays_and_the_newest_sixteen_others_are_remembered()
    {
        Found(FormatLevel.Second);
        for (var i = 0; i < 20; i++)
        {
            _cluster.Do(Put($"lost{i}"));
            _cluster.Do(Abandon("survivor"));
        }
        Assert.Equal("survivor", Assert.Single(_cluster.State.Cluster!.Servers).Id);
        Assert.Equal(
            Enumerable.Range(4, 16).Select(i => $"lost{i}"),
            _cluster.State.Cluster.AbandonedServers.Select(s => s.Id));
    }

    [Fact]
    public void Servers_of_the_first_release_never_get_the_list()
    {
        Found(FormatLevel.First);
        Assert.Equal(RefusalKind.Conflict, _cluster.Propose(Abandon("survivor")).Refusal.Kind);
    }

    private void Found(int level)
    {
        _cluster.Do(new Operation { PutCluster = new() { Id = "c", FormatLevel = level } });
        _cluster.Do(Put("survivor"));
    }

    private static Operation Put(string id) => new() { PutServer = new() { Server = new() { Id = id } } };

    private static Operation Abandon(string id) => new() { AbandonServers = new() { Survivor = new() { Id = id } } };
}
