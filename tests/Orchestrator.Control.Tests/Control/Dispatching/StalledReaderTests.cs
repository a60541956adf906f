using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Dispatching;

[AfterGate]
public sealed class StalledReaderTests
{
    private const int Readers = 3;

    private static readonly ByteString s_text = ByteString.CopyFrom(new byte[64 << 10]);

    private static CancellationToken Stop => ServerGroup.Deadline;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Readers_that_stall_hold_up_neither_heartbeats_nor_other_streams(int servers)
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(servers);
        var api = new ApiClient(group.Channel(Role.Admin, "admin", group.Servers[0]));
        using var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1", group.Servers[^1]), "n1");
        var spec = Specs.Stack("shop", Specs.Service("web", 1, registry.Image));
        await api.ApplyStackAsync(new ApplyStackRequest { Spec = spec }, cancellationToken: Stop);
        await agent.UntilAsync(_ => agent.Assigned.Count == 1);
        for (var i = 0; i < Readers; i++)
            await FloodAsync((await OpenLogAsync(api, agent)).Writer);

        await agent.HeartbeatAsync();
        await agent.UntilAsync(message => message.HeartbeatAck is not null);
        var (reader, writer) = await OpenLogAsync(api, agent);
        await writer.WriteAsync(new StreamChunk { Log = new LogLine { TimeNs = 1, Text = s_text } }, Stop);

        Assert.True(await reader.MoveNext(Stop));
    }

    private static async Task<(IAsyncStreamReader<LogLine> Reader, IClientStreamWriter<StreamChunk> Writer)>
        OpenLogAsync(ApiClient api, FakeAgent agent)
    {
        var logs = api.Logs(new LogsRequest { Service = "web.1", Tail = -1 }, cancellationToken: Stop);
        await agent.UntilAsync(message => message.OpenStream is not null);
        var writer = agent.Attach().RequestStream;
        await writer.WriteAsync(new StreamChunk { Open = agent.Last.OpenStream.StreamId }, Stop);
        return (logs.ResponseStream, writer);
    }

    // Writes until all buffers on the way are full. An early end would only make the test easier to pass.
    private static async Task FloodAsync(IClientStreamWriter<StreamChunk> writer)
    {
        for (var line = 1; ; line++)
        {
            Assert.True(line * (long)s_text.Length < 100 << 20, "the server's buffers have no limit");
            var writing = writer.WriteAsync(new StreamChunk { Log = new LogLine { TimeNs = line, Text = s_text } });
            if (await Record.ExceptionAsync(() => writing.WaitAsync(TimeSpan.FromMilliseconds(300), Stop)) is not null)
                return;
        }
    }
}
