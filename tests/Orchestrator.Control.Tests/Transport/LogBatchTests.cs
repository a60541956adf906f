using System.Threading.Channels;
using CsCheck;
using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class LogBatchTests
{
    private const int LargeObjectBytes = 85_000;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public Task Lines_arrive_unchanged_in_messages_that_are_no_large_objects() =>
        Gen.Select(Gen.Int[0, 2], Gen.Int[0, 2000]).Array[0, 300].Seeded().SampleAsync(async drawn =>
        {
            var lines = Array.ConvertAll(drawn, each => Line(new string('a', each.Item1), each.Item2));

            var messages = await LogBatches.Pack(lines.Select(line => line.Clone()).ToAsyncEnumerable(), true, Stop)
                .Select(message => message.ToByteArray()).ToListAsync(Stop);

            Assert.All(messages, bytes => Assert.InRange(bytes.Length, 1, LargeObjectBytes));
            Assert.InRange(messages.Count, 0, 10);
            Assert.Equal(lines, messages.SelectMany(bytes => LogBatch.Split(LogLine.Parser.ParseFrom(bytes))));
        });

    [Fact]
    public async Task A_reader_that_has_not_asked_gets_single_lines()
    {
        LogLine[] lines = [Line("a", 1), Line("a", 2)];

        Assert.Equal(2, await LogBatches.Pack(lines.ToAsyncEnumerable(), isAsked: false, Stop).CountAsync(Stop));
    }

    [Fact]
    public async Task No_line_waits_for_a_later_one_and_the_reader_can_leave()
    {
        var open = Channel.CreateUnbounded<LogLine>();
        open.Writer.TryWrite(Line("a", 1));

        var first = await LogBatches.Gather(open.Reader.ReadAllAsync(Stop), Stop).FirstAsync(Stop);

        Assert.Single(first);
    }

    [Fact]
    public async Task The_lines_before_a_failure_arrive()
    {
        var broken = Channel.CreateUnbounded<LogLine>();
        broken.Writer.TryWrite(Line("a", 1));
        broken.Writer.Complete(new IOException());
        await using var bursts = LogBatches.Gather(broken.Reader.ReadAllAsync(Stop), Stop).GetAsyncEnumerator(Stop);

        Assert.True(await bursts.MoveNextAsync());
        await Assert.ThrowsAsync<IOException>(async () => await bursts.MoveNextAsync());
    }

    private static LogLine Line(string replica, int bytes) => new LogLine
    {
        ReplicaId = replica, ReplicaName = "web.1", Text = ByteString.CopyFrom(new byte[bytes]),
    };
}
