using System.Net;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Orchestrator.Control.Store.RaftLog;
using Xunit;

namespace Orchestrator.Tests.Control.Store.RaftLog;

/// <summary>Releases before 0.5.0 have written the files with DotNext's log.</summary>
public sealed class EarlierLogTests
{
    private static readonly ClusterMemberId Member = ClusterMemberId.FromEndPoint(IPEndPoint.Parse("10.0.0.1:1"));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_log_continues_the_files_of_DotNext()
    {
        await using var first = new LogOnDisk();
        await using (var earlier = OpenEarlier(first))
        {
            await ((IPersistentState)earlier).IncrementTermAsync(Member, Token);
            await earlier.AppendAsync(new BinaryLogEntry { Term = 1, Content = new byte[3 << 20] }, Token);
        }
        IPersistentState ours = first.Durable;
        Assert.Equal((1, true, false), (ours.Term, ours.IsVotedFor(Member), ours.IsVotedFor(default)));
        await ours.IncrementTermAsync(Member, Token);
        await first.AcceptAsync(2, 2, [new byte[2 << 20], []]);
        await first.Log.AcceptAsync(4, [new LoggedEntry(2, isConfiguration: true, [4])]);

        await using var second = first.Crash();

        Assert.Equal([3 << 20, 2 << 20, 0, 1], second.Read().Select(entry => entry.Payload.Length));
    }

    private static WriteAheadLog OpenEarlier(LogOnDisk disk) => new WriteAheadLog(new WriteAheadLog.Options
    {
        Location = disk.PathOf("wal"),
        ChunkSize = LogFiles.DataPageSize,
        HashAlgorithm = WriteAheadLog.IntegrityHashAlgorithm.Crc32,
        MemoryManagement = WriteAheadLog.MemoryManagementStrategy.PrivateMemory,
    }, IStateMachine.CreateNoOp(1000));
}
