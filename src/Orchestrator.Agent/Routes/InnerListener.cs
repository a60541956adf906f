using System.Net;
using System.Net.Sockets;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model.Routes;

namespace Orchestrator.Agent.Routes;

/// <summary>Accepts the connections of a preview's container to its own routes. It listens inside the container's
/// network namespace, so no other client can pose as that container, and a closed network needs no opening.</summary>
/// <param name="pass">Gets each connection, and whether it is for TLS. The agent's copy is closed afterwards.</param>
internal sealed class InnerListener(Action<Socket, bool> pass) : IDisposable
{
    private const string Table = "orchestrator_routes";
    private const int Backlog = 512;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    private readonly List<Socket> _sockets = [];

    /// <exception cref="SocketException">No port is free.</exception>
    /// <exception cref="IOException">The namespace is gone, or the kernel refused the rules.</exception>
    public void Open(string netnsPath)
    {
        Namespaces.InNetwork(netnsPath, () => ContainerListener.Redirect(
            Table, RouteHosts.InnerAddress, Listen(HttpRoutes.Port), Listen(HttpRoutes.TlsPort)));
        // A thread of the pool would inherit the container's namespace if it began there.
        AcceptAsync(_sockets[0], isTls: false).Detach();
        AcceptAsync(_sockets[1], isTls: true).Detach();
    }

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    private ContainerListener.Redirection Listen(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        _sockets.Add(socket);
        socket.Bind(new IPEndPoint(RouteHosts.InnerAddress, 0));
        socket.Listen(Backlog);
        return new ContainerListener.Redirection("tcp", port, ((IPEndPoint)socket.LocalEndPoint!).Port);
    }

    private async Task AcceptAsync(Socket listener, bool isTls)
    {
        while (true)
            try
            {
                // A container that connects without a pause must not keep a thread of the agent for itself.
                await Task.Yield();
                using var connection = await listener.AcceptAsync();
                connection.Blocking = false;
                pass(connection, isTls);
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                // The agent may lack descriptors for a moment.
                await Task.Delay(RetryPause);
            }
    }
}
