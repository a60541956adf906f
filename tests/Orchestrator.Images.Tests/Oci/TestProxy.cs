using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Orchestrator.Tests.Oci;

/// <summary>An HTTP proxy that needs a login. It leads each CONNECT to the same server, whatever its host is.</summary>
internal sealed class TestProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly IPEndPoint _server;
    private readonly string _login;
    private readonly Task _running;

    /// <param name="server">The server, as ADDRESS:PORT.</param>
    /// <param name="login">The accepted login, as USER:PASSWORD.</param>
    public TestProxy(string server, string login)
    {
        (_server, _login) = (IPEndPoint.Parse(server), Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        _listener.Start();
        _running = RunAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>The first line of each accepted request.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        var clients = new List<Task>();
        try
        {
            while (true)
                clients.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_stop.Token)));
        }
        finally
        {
            Task all = Task.WhenAll(clients);
            await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using (client)
        {
            var stream = client.GetStream();
            while (await ReadHeadAsync(stream) is { Length: > 0 } head)
            {
                if (!head.Contains($"Proxy-Authorization: Basic {_login}\r\n", StringComparison.OrdinalIgnoreCase))
                {
                    await WriteAsync(
                        stream, "407 Login\r\nProxy-Authenticate: Basic realm=\"x\"\r\nContent-Length: 0");
                    continue;
                }
                Requests.Enqueue(head[..head.IndexOf('\r', StringComparison.Ordinal)]);
                using var server = new TcpClient();
                await server.ConnectAsync(_server, _stop.Token);
                await WriteAsync(stream, "200 OK");
                var there = server.GetStream();
                await Task.WhenAny(stream.CopyToAsync(there, _stop.Token), there.CopyToAsync(stream, _stop.Token));
                return;
            }
        }
    }

    private async Task<string> ReadHeadAsync(NetworkStream stream)
    {
        var head = new StringBuilder();
        var one = new byte[1];
        while (!head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal)
            && await stream.ReadAsync(one, _stop.Token) > 0)
            head.Append((char)one[0]);
        return head.ToString();
    }

    private async Task WriteAsync(NetworkStream stream, string answer) =>
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {answer}\r\n\r\n"), _stop.Token);
}
