using System.Net.Sockets;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Xunit;
using TimeLimit = Orchestrator.Execution.TimeLimit;

namespace Orchestrator.Tests.Execution;

/// <summary>Two Unix sockets are copied into each other until one side ends.</summary>
public sealed class StreamRelayTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-relay");
    private readonly TimeLimit _limit = new TimeLimit(Wait.Limit);
    private readonly List<NetworkStream> _streams = [];

    public void Dispose()
    {
        _streams.ForEach(stream => stream.Dispose());
        _limit.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_client_that_has_closed_its_side_gets_its_last_answer()
    {
        var (client, server, relay) = Connect(Wait.Limit);
        await client.WriteAsync("?"u8.ToArray(), _limit.Token);
        client.Socket.Shutdown(SocketShutdown.Send);

        Assert.Equal('?', await ReadAsync(server));
        await server.WriteAsync("!"u8.ToArray(), _limit.Token);
        Assert.Equal('!', await ReadAsync(client));
        server.Close();

        await relay;
        Assert.False(_limit.IsExpired);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_end_of_one_side_ends_the_wait_for_the_other(bool isServer)
    {
        var (client, server, relay) = Connect(TimeSpan.Zero);

        (isServer ? server : client).Close();

        Assert.Equal(isServer, await relay);
        Assert.False(_limit.IsExpired);
    }

    private async Task<char> ReadAsync(Stream stream)
    {
        var one = new byte[1];
        await stream.ReadExactlyAsync(one, _limit.Token);
        return (char)one[0];
    }

    private (NetworkStream Client, NetworkStream Server, Task<bool> Relay) Connect(TimeSpan lastAnswer)
    {
        var (client, near) = MakePair();
        var (server, far) = MakePair();
        return (client, server, StreamRelay.RunAsync(near, far, lastAnswer, _limit.Token));
    }

    private (NetworkStream Outer, NetworkStream Inner) MakePair()
    {
        var path = Path.Combine(_directory.FullName, "socket");
        File.WriteAllText(path, "a leftover");
        using var listener = UnixListener.Open(path);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        var outer = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        outer.Connect(new UnixDomainSocketEndPoint(path));
        _streams.AddRange(new NetworkStream(outer, ownsSocket: true), new NetworkStream(listener.Accept(), true));
        return (_streams[^2], _streams[^1]);
    }
}
