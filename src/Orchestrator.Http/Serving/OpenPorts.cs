using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Http.Proxy;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Http.Serving;

/// <summary>
/// The listening sockets for HTTP routes. The agent, which manages this machine's containers, keeps them open while the
/// process that serves the routes is replaced. New connections then wait and are not refused.
/// </summary>
/// <param name="listen">Opens a port on all addresses; null opens it in the usual way.</param>
public sealed class OpenPorts(Func<int, Socket>? listen = null) : IDisposable
{
    private readonly Func<int, Socket> _listen = listen ?? ListeningSocket.Open;
    private readonly SortedDictionary<int, SafeFileHandle> _open = [];
    private readonly Dictionary<int, int> _errors = [];

    /// <summary>True if a port could not be opened. Another attempt may succeed later.</summary>
    public bool HasErrors => _errors.Count > 0;

    /// <summary>
    /// The problems with the ports, as sentences for users. The process that serves the routes reports the same
    /// sentences, so that users see each problem only once.
    /// </summary>
    public IReadOnlyList<string> Troubles { get; private set; } = [];

    /// <summary>
    /// The numbers of the open ports, and the errors of the others, for the process that serves the routes. This
    /// message is sent together with <see cref="Sockets"/>.
    /// </summary>
    public IngressPorts Message => new() { Open = { _open.Keys }, Errors = { _errors } };

    public int[] Sockets => [.. _open.Values.Select(s => s.Number())];

    public bool Contains(int port) => _open.ContainsKey(port);

    /// <summary>Adds listening sockets that an earlier agent opened. The process that serves the routes has passed them
    /// on, so the ports stay open while the agent is replaced.</summary>
    public void Adopt(IEnumerable<(int Port, SafeFileHandle Socket)> all)
    {
        foreach (var (port, socket) in all)
            if (!_open.TryAdd(port, socket))
                socket.Dispose();
    }

    /// <summary>Opens ports that are missing, and closes ports that are not wanted.</summary>
    /// <returns>True if anything has changed.</returns>
    public bool Set(IReadOnlyCollection<int> wanted)
    {
        var before = Message;
        _errors.Clear();
        foreach (var port in _open.Keys.Except(wanted).ToArray())
            if (_open.Remove(port, out var socket))
                socket.Dispose();
        foreach (var port in wanted.Where(p => !_open.ContainsKey(p)))
            TryOpen(port);
        Troubles = [.. _errors.Where(e => e.Value == (int)SocketError.AddressAlreadyInUse)
            .Select(e =>
                $"HTTP routes do not work on port {e.Key}, which cannot be opened: another program on this machine "
                + "uses it")];
        return !Message.Equals(before);
    }

    public void Dispose()
    {
        foreach (var socket in _open.Values)
            socket.Dispose();
        _open.Clear();
    }

    private void TryOpen(int port)
    {
        try
        {
            using var socket = _listen(port);
            _open[port] = new SafeFileHandle(FileDescriptors.Copy(socket.SafeHandle.Number(), closeOnExec: true), true);
        }
        catch (SocketException e)
        {
            _errors[port] = (int)e.SocketErrorCode;
        }
    }
}
