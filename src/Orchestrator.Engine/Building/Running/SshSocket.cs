using System.Net.Sockets;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Running;

/// <summary>A socket by which a container reaches the SSH agent of the user. The keys stay there.</summary>
internal sealed class SshSocket : IAsyncDisposable
{
    private const int ConnectionsMax = 16;

    private static readonly TimeSpan s_lastAnswer = TimeSpan.FromSeconds(1);

    private readonly Socket _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _connections = new(ConnectionsMax);
    private readonly Func<CancellationToken, Task<Stream>> _connect;
    private readonly Task _accepting;

    public SshSocket(string path, uint uid, uint gid, uint mode, Func<CancellationToken, Task<Stream>> connect)
    {
        _connect = connect;
        _listener = UnixListener.Open(path, mode, (uid, gid));
        _accepting = AcceptAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        var open = new List<Task>();
        try
        {
            while (true)
            {
                await _connections.WaitAsync(_stop.Token);
                open.RemoveAll(c => c.IsCompleted);
                open.Add(ServeAsync(await _listener.AcceptAsync(_stop.Token)));
            }
        }
        finally
        {
            await Task.WhenAll(open);
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        try
        {
            await using var client = new NetworkStream(socket, ownsSocket: true);
            await using var agent = await _connect(_stop.Token);
            await StreamRelay.RunAsync(client, agent, s_lastAnswer, _stop.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException
            or BuildException or SocketException)
        {
            // Ignore this error. The program in the container notices that its connection was closed.
        }
        finally
        {
            _connections.Release();
        }
    }
}
