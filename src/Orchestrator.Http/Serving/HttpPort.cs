using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;

namespace Orchestrator.Http.Serving;

/// <summary>A TCP port on all addresses of this machine. It is open while there are routes that need it.</summary>
/// <param name="port">Returns the port's number when it opens; 0 means any free port.</param>
/// <param name="listen">Makes the listening socket.</param>
/// <param name="clientsMax">The largest number of client connections.</param>
/// <param name="serve">Serves the clients that connect.</param>
internal sealed class HttpPort(Func<int> port, Func<int, Socket> listen, int clientsMax,
    Func<Socket, ClientTable, ClientServer> serve)
    : IAsyncDisposable
{
    /// <summary>The time that open requests get to end when the port closes.</summary>
    public static readonly TimeSpan Moment = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(10);

    private ClientServer? _server;
    private ClientTable? _clients;

    /// <summary>The port's number while it is open; 0 while it is closed.</summary>
    public int Bound { get; private set; }

    /// <summary>Explains why the port could not be opened; null if there is no problem.</summary>
    public string? Trouble { get; private set; }

    public void Adopt(SafeHandle connection, InnerClient client)
    {
        if (_server is { } server)
            server.Adopt(connection, client);
        else
            connection.Dispose();
    }

    /// <summary>Opens or closes the port. Only one call may run at a time.</summary>
    public async Task SetAsync(bool isWanted)
    {
        if (isWanted && _server is null)
            Open();
        else if (!isWanted)
            await CloseAsync(() => Moment);
    }

    /// <summary>Closes each present connection after its open requests. The port stays open.</summary>
    public void EndConnections(TimeSpan grace) => _clients?.EndIdle(grace);

    /// <summary>Closes the port. Open requests get a short time to end.</summary>
    public async ValueTask DisposeAsync() => await CloseAsync(() => Moment);

    /// <summary>Stops accepting connections, and returns when all open requests have ended.</summary>
    /// <param name="patience">Returns the longest time to wait for them. It may change while this method waits.</param>
    /// <param name="grace">The time for which an idle connection can still begin a request.</param>
    public async Task CloseAsync(Func<TimeSpan> patience, TimeSpan grace = default)
    {
        Trouble = null;
        if (_server is not { } server)
            return;
        server.Dispose();
        for (var since = Stopwatch.GetTimestamp();
            Stopwatch.GetElapsedTime(since) < patience() && (server.IsAccepting || _clients!.Count > 0);)
        {
            _clients!.EndIdle(grace);
            await Task.Delay(s_step);
        }
        _clients!.Dispose();
        (_server, Bound) = (null, 0);
    }

    private void Open()
    {
        try
        {
            var socket = listen(port());
            Bound = ((IPEndPoint)socket.LocalEndPoint!).Port;
            Trouble = null;
            _clients = new ClientTable(clientsMax);
            _server = serve(socket, _clients);
        }
        catch (SocketException e)
        {
            var reason = e.SocketErrorCode == SocketError.AddressAlreadyInUse
                ? "another program on this machine uses it" : e.Message;
            Trouble = $"HTTP routes do not work on port {port()}, which cannot be opened: {reason}";
        }
    }
}
