using System.Net;
using System.Net.Sockets;
using Orchestrator.Cli.Contexts;
using Orchestrator.Execution;

namespace Orchestrator.Cli.Operating;

/// <summary>Offers a port of another machine on this one's loopback. The user's ssh carries each connection.</summary>
internal sealed class SshForwarder : IDisposable
{
    private const int ConnectionsMost = 16;
    private readonly SemaphoreSlim _places = new SemaphoreSlim(ConnectionsMost);
    private readonly TcpListener _listener;

    /// <param name="port">The preferred port. Another one is taken if it is in use.</param>
    public SshForwarder(int port) => _listener = TryListen(port) ?? TryListen(0)
        ?? throw new RefusedException("no port of this machine can be opened");

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Serves until it is cancelled.</summary>
    public async Task RunAsync(SshAddress to, Action<string> warn, CancellationToken cancellation)
    {
        while (true)
        {
            await _places.WaitAsync(cancellation);
            CarryAsync(await _listener.AcceptSocketAsync(cancellation), to, warn, cancellation).Detach();
        }
    }

    public void Dispose()
    {
        _listener.Dispose();
        _places.Dispose();
    }

    private async Task CarryAsync(Socket client, SshAddress to, Action<string> warn, CancellationToken cancellation)
    {
        try
        {
            await using var near = new NetworkStream(client, ownsSocket: true);
            await using var far = new SshStream(to);
            if (await StreamRelay.RunAsync(near, far, TimeSpan.Zero, cancellation)
                && !cancellation.IsCancellationRequested
                && await far.FindReasonAsync() is { Length: > 0 } reason)
                warn(reason);
        }
        finally
        {
            if (!cancellation.IsCancellationRequested)
                _places.Release();
        }
    }

    private static TcpListener? TryListen(int port)
    {
        var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException)
        {
            listener.Dispose();
            return null;
        }
    }
}
