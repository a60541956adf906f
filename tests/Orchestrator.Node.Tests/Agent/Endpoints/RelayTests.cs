using System.Net;
using System.Net.Sockets;
using Orchestrator.Agent.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

public sealed class RelayTests
{
    private static readonly byte[] s_much = [.. Enumerable.Range(0, 3_000_000).Select(i => (byte)(i * 31))];

    [Fact]
    public async Task All_arrives_and_who_has_ended_still_hears_the_answer()
    {
        var (client, server, relay) = await MakeAsync();
        using (client)
        using (server)
        {
            var sending = Task.Run(() =>
            {
                client.Send(s_much);
                client.Shutdown(SocketShutdown.Send);
            }, TestContext.Current.CancellationToken);
            Assert.Equal(s_much, await ReadAsync(server));
            await sending;
            server.Send(s_much);
            server.Shutdown(SocketShutdown.Send);
            Assert.Equal(s_much, await ReadAsync(client));
            await relay;
        }
    }

    [Fact]
    public async Task A_reset_is_passed_on_as_one()
    {
        var (client, server, relay) = await MakeAsync();
        using (client)
        {
            server.Send("half"u8);
            Assert.Equal(4, await client.ReceiveAsync(new byte[4], TestContext.Current.CancellationToken));
            server.LingerState = new LingerOption(true, 0);
            server.Dispose();
            await relay;
            Assert.Equal(SocketError.ConnectionReset, (await Assert.ThrowsAsync<SocketException>(() => ReadAsync(client))).SocketErrorCode);
        }
    }

    private static async Task<(Socket Client, Socket Server, Task Relay)> MakeAsync()
    {
        var ((client, one), (other, server)) = (await PairAsync(), await PairAsync());
        return (client, server, Relay.RunAsync(one, other, TestContext.Current.CancellationToken));
    }

    private static async Task<(Socket One, Socket Other)> PairAsync()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var one = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await one.ConnectAsync(listener.LocalEndPoint!);
        return (one, await listener.AcceptAsync());
    }

    private static async Task<byte[]> ReadAsync(Socket socket)
    {
        var (all, buffer) = (new List<byte>(), new byte[64 * 1024]);
        while (await socket.ReceiveAsync(buffer, TestContext.Current.CancellationToken) is > 0 and var count)
            all.AddRange(buffer.AsSpan(0, count));
        return [.. all];
    }
}
