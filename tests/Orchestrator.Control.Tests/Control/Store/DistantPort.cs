using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Tests.Control.Store;

/// <summary>A port that passes requests on to a server with a delay, as a long link does.</summary>
internal sealed class DistantPort : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public DistantPort() => _listener.Start();

    public string Address => $"{_listener.LocalEndpoint}";

    /// <returns>A task that runs until the port is disposed.</returns>
    public async Task ServeAsync(string server, TimeSpan delay)
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptTcpClientAsync(), server, delay);
    }

    public void Dispose() => _listener.Dispose();

    private static async Task RelayAsync(TcpClient accepted, string address, TimeSpan delay)
    {
        using var client = accepted;
        using var server = new TcpClient();
        await server.ConnectAsync(IPEndPoint.Parse(address));
        var (near, far) = (client.GetStream(), server.GetStream());
        await Task.WhenAny(CopyLateAsync(near, far, delay), far.CopyToAsync(near));
    }

    private static async Task CopyLateAsync(Stream source, Stream target, TimeSpan delay)
    {
        var buffer = new byte[ushort.MaxValue];
        while (await source.ReadAsync(buffer) is > 0 and var count)
        {
            await Task.Delay(delay);
            await target.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
