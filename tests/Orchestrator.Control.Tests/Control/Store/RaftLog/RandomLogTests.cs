using Orchestrator.Control.Store.RaftLog;
using Xunit;

namespace Orchestrator.Tests.Control.Store.RaftLog;

/// <summary>The log has the same entries as a plain list, whatever comes between its restarts and crashes.</summary>
[AfterGate]
public sealed class RandomLogTests : IAsyncDisposable
{
    private readonly List<(long Term, byte[] Payload)> _expected = [];
    private LogOnDisk _disk = new LogOnDisk();
    private long _term = 1;
    private int _committed;

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public async Task No_acknowledged_entry_is_lost_and_no_dropped_one_returns(int seed)
    {
        var random = new Random(seed);
        for (var step = 0; step < 250; step++)
        {
            await StepAsync(random);

            var expected = _expected.Skip((int)(_disk.Log.Snapshot?.Index ?? 0));
            Assert.Equal(_expected.Count, _disk.Log.Last);
            Assert.All(expected.Zip(_disk.Read()), pair => Assert.True(
                pair.First.Term == pair.Second.Term && pair.First.Payload.AsSpan().SequenceEqual(pair.Second.Payload)));
            Assert.True(_disk.Log.Committed <= _committed);
        }
    }

    public ValueTask DisposeAsync() => _disk.DisposeAsync();

    private Task StepAsync(Random random) => random.Next(12) switch
    {
        0 or 1 => CrashAsync(),
        2 => _disk.CloseAsync(),
        3 or 4 => AppendAsync(random, kept: random.Next(_committed, _expected.Count + 1), ++_term),
        5 => _disk.ApplyAsync(_committed = random.Next(_committed, _expected.Count + 1)),
        6 when _committed > 0 => SnapshotAsync(),
        7 => InstallAsync(random.Next(_committed + 1, _expected.Count + 5), conflicts: random.Next(2) == 0),
        _ => AppendAsync(random, _expected.Count, _term),
    };

    private Task AppendAsync(Random random, int kept, long term)
    {
        int[] sizes = [0, 8, 8, 8, 8, 8, 5000, 700_000];
        var payloads = random.GetItems(sizes, random.Next(1, 9)).Select(size => new byte[size]).ToArray();
        foreach (var payload in payloads)
            random.NextBytes(payload.AsSpan(0, Math.Min(payload.Length, 5000)));
        _expected.RemoveRange(kept, _expected.Count - kept);
        _expected.AddRange(payloads.Select(payload => (term, payload)));
        if (random.Next(4) == 0)
            _disk.Time.Advance(EntryLog.CheckpointDelay);
        return _disk.AcceptAsync(kept + 1, term, payloads);
    }

    private async Task SnapshotAsync()
    {
        await _disk.ApplyAsync(_committed);
        await _disk.WriteSnapshotAsync(_committed, _expected[_committed - 1].Term);
    }

    private Task InstallAsync(int index, bool conflicts)
    {
        if (conflicts && index <= _expected.Count)
            _expected.RemoveRange(index - 1, _expected.Count - index + 1);
        while (_expected.Count < index)
            _expected.Add((++_term, []));
        _committed = index;
        var term = _expected[index - 1].Term;
        return _disk.Log.InstallAsync(index, term, () => _disk.WriteSnapshotAsync(index, term));
    }

    private async Task CrashAsync()
    {
        await using var killed = _disk;
        _disk = killed.Crash();
    }
}
