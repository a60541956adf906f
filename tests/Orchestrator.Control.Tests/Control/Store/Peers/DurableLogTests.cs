using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using Orchestrator.Tests.Control.Store.RaftLog;
using Xunit;

namespace Orchestrator.Tests.Control.Store.Peers;

/// <summary>
/// A follower drops entries only if a new one conflicts with them (Raft 5.3), in whatever order requests arrive.
/// </summary>
public sealed class DurableLogTests : IAsyncDisposable
{
    private readonly LogOnDisk _disk = new LogOnDisk();

    [Fact]
    public async Task An_older_request_that_arrives_late_drops_nothing()
    {
        await AppendAsync(1, 1, 1, 1, 1);
        await AppendAsync(1, 1, 1);
        Assert.Equal("1 1 1 1", Terms());
    }

    [Fact]
    public async Task Entries_of_another_term_replace_the_tail()
    {
        await AppendAsync(1, 1, 1, 1, 1);
        await AppendAsync(2, 1, 2);
        Assert.Equal("1 1 2", Terms());
    }

    [Fact]
    public async Task A_request_that_overlaps_adds_what_is_new()
    {
        await AppendAsync(1, 1, 1);
        await AppendAsync(2, 1, 1, 2);
        Assert.Equal("1 1 1 2", Terms());
    }

    [Fact]
    public async Task Entries_are_on_disk_before_they_are_acknowledged()
    {
        await AppendAsync(1, 1, 1, 1);
        await AppendAsync(4, 1);

        await using var reopened = _disk.Crash();

        Assert.Equal(4, reopened.Log.Last);
    }

    [Fact]
    public async Task A_leader_appends_nothing_of_an_earlier_leadership()
    {
        await AppendAsync(1, 5);
        IAuditTrail<IRaftLogEntry> log = _disk.Durable;
        var stale = new BinaryLogEntry { Term = 4, Content = new byte[] { 1 } };
        await Assert.ThrowsAsync<DotNext.Net.Cluster.Consensus.Raft.NotLeaderException>(async () =>
            await log.AppendAsync(stale, TestContext.Current.CancellationToken));
    }

    public ValueTask DisposeAsync() => _disk.DisposeAsync();

    private async Task AppendAsync(long startIndex, params long[] terms)
    {
        IAuditTrail<IRaftLogEntry> log = _disk.Durable;
        await log.AppendAsync(new Entries(terms), startIndex, skipCommitted: true, TestContext.Current.CancellationToken);
    }

    private string Terms() => string.Join(' ', _disk.Read().Select(e => e.Term));

    private sealed class Entries(long[] terms) : ILogEntryProducer<BinaryLogEntry>
    {
        private int _at = -1;

        public BinaryLogEntry Current => new() { Term = terms[_at], Content = new byte[] { (byte)terms[_at], 7 } };

        public long RemainingCount => terms.Length - _at - 1;

        public ValueTask<bool> MoveNextAsync() => new(++_at < terms.Length);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
