using System.Globalization;
using System.Net.Sockets;
using Orchestrator.Execution;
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
        var path = $"/proc/self/fd/{directory.Number()}/{Path.GetFileName(Place)}";
        var listener = UnixListener.Open(path, owner: (Sandbox.User, Sandbox.User));
        File.Move(Path.Combine(Place, Path.GetFileName(Place)), Path.Combine(Place, name));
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
        using var limit = new TimeLimit(s_connectLimit, _stop.Token);
        try
        {
            await using var outer = new NetworkStream(await ServerAddress.ConnectAsync(server, limit.Token), true);
            await StreamRelay.RunAsync(inner, outer, TimeSpan.Zero, _stop.Token);
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // The sandbox sees the end of its connection, and tries the next server.
        }
    }
}
