using System.Globalization;
using System.Net.Sockets;
using Orchestrator.Linux;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Sources;

/// <summary>Offers each server as a Unix socket to a sandbox without a network. TLS runs from end to end, so the
/// sandbox gains none of the agent's rights.</summary>
internal sealed class ServerSockets : IAsyncDisposable
{
    private const int ConnectionsOfServerMost = 16;

    private static readonly TimeSpan s_connectLimit = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stop = new CancellationTokenSource();
    private readonly List<Task> _serving = [];

    /// <param name="parent">A directory that only root may enter.</param>
    public ServerSockets(string parent)
    {
        MemoryDirectory.Ensure(parent);
        Place = Directory.CreateDirectory(Path.Combine(parent, Guid.NewGuid().ToString("N"))).FullName;
        FileSystem.ChangeOwner(Place, Sandbox.User, Sandbox.User);
    }

    /// <summary>The directory with the sockets.</summary>
    public string Place { get; }

    /// <summary>Makes the socket for the next server. Its name is the number of those before it.</summary>
    public void Add(string server)
    {
        var name = _serving.Count.ToString(CultureInfo.InvariantCulture);
        // The path of a socket must be short, so it leads through a descriptor. .NET deletes that path at the end, when
        // the descriptor may mean another directory. So the socket begins with a name that no other one has.
        using var directory = FileSystem.Open(Place, OpenFlags.Directory | OpenFlags.CloseOnExec);
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        var path = $"/proc/self/fd/{directory.Number()}/{Path.GetFileName(Place)}";
        listener.Bind(new UnixDomainSocketEndPoint(path));
        File.Move(Path.Combine(Place, Path.GetFileName(Place)), Path.Combine(Place, name));
        FileSystem.ChangeOwner(Path.Combine(Place, name), Sandbox.User, Sandbox.User);
        listener.Listen();
        _serving.Add(ServeAsync(listener, server));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_serving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        RepositoryCopy.Remove(Place);
    }

    private async Task ServeAsync(Socket listener, string server)
    {
        var open = new List<Task>();
        try
        {
            while (true)
            {
                open.Add(ForwardAsync(await listener.AcceptAsync(_stop.Token), server));
                open.RemoveAll(connection => connection.IsCompleted);
                if (open.Count >= ConnectionsOfServerMost)
                    await Task.WhenAny(open);
            }
        }
        finally
        {
            listener.Dispose();
            await Task.WhenAll(open);
        }
    }

    private async Task ForwardAsync(Socket accepted, string server)
    {
        await using var inner = new NetworkStream(accepted, ownsSocket: true);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        limit.CancelAfter(s_connectLimit);
        try
        {
            await using var outer = new NetworkStream(await ServerAddress.ConnectAsync(server, limit.Token), true);
            await await Task.WhenAny(inner.CopyToAsync(outer, _stop.Token), outer.CopyToAsync(inner, _stop.Token));
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // The sandbox sees the end of its connection, and tries the next server.
        }
    }
}
