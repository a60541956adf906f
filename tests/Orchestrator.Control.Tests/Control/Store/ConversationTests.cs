using System.Net.Sockets;
using Orchestrator.Control.Store.Peers;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

public sealed class ConversationTests
{
    /// <summary>DotNext does both when it removes a member. An exception would end its loop of heartbeats.</summary>
    [Fact]
    public async Task A_request_can_be_cancelled_after_its_connection_was_disposed()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var heartbeats = new CancellationTokenSource();
        var conversation = new Conversation(socket, new FrameStream(Stream.Null));
        var answer = new TaskCompletionSource<Answer>();
        var request = conversation.ExchangeAsync(_ => answer.Task, Wait.Limit, heartbeats.Token);

        conversation.Dispose();

        Assert.Null(Record.Exception(heartbeats.Cancel));
        answer.SetCanceled(heartbeats.Token);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);
    }
}
