using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

/// <summary><c>orc doctor</c> refers users to the log of a server that has no leader.</summary>
public sealed class LeaderlessLogTests
{
    private static readonly Cluster s_cluster = new()
    {
        Servers = { new ServerMember { Hostname = "server2", RaftAddress = "10.0.0.2:4601" } },
    };

    private readonly ManualTime _time = new();
    private readonly LinesLog _lines = new();
    private readonly LeaderlessLog _log;

    public LeaderlessLogTests() => _log = new(_lines, _time);

    [Fact]
    public void A_short_election_is_not_logged()
    {
        CheckAfter(leader: null, seconds: 4);
        CheckAfter(leader: "10.0.0.2:4601", seconds: 1);
        Assert.Empty(_lines.Lines);
    }

    [Fact]
    public void The_log_names_the_servers_that_are_missing_and_since_when()
    {
        CheckAfter(leader: null, seconds: 6);
        var line = Assert.Single(_lines.Lines);
        Assert.Contains("majority of its 3 servers", line, StringComparison.Ordinal);
        Assert.Contains("cannot reach server2 at 10.0.0.2:4601 (since 2026-01-02 03:04:05Z)", line, StringComparison.Ordinal);
    }

    [Fact]
    public void It_is_repeated_once_a_minute_and_ends_with_the_new_leader()
    {
        CheckAfter(leader: null, seconds: 130);
        CheckAfter(leader: "10.0.0.2:4601", seconds: 10);
        Assert.Equal(4, _lines.Lines.Count);
        Assert.Contains("leader again after 130 s: server2", _lines.Lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void A_server_that_waits_to_be_added_says_nothing()
    {
        for (var i = 0; i < 100; i++, _time.Advance(TimeSpan.FromSeconds(1)))
            _log.Check(null, members: 0, [], null);
        Assert.Empty(_lines.Lines);
    }

    private void CheckAfter(string? leader, int seconds)
    {
        for (var i = 0; i < seconds; i++, _time.Advance(TimeSpan.FromSeconds(1)))
            _log.Check(leader, members: 3, [new("10.0.0.2:4601", new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero))], s_cluster);
    }
}
