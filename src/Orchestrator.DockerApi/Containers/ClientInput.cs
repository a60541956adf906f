using Orchestrator.DockerApi.Wire;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Passes the input of a hijacked connection to a process, until it is disposed.</summary>
internal sealed class ClientInput : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _passing;

    /// <param name="keys">The keys that end the connection, or null if the process has no terminal.</param>
    public ClientInput(
        DockerCall call, DetachKeys? keys, Func<ReadOnlyMemory<byte>, CancellationToken, Task> write, Func<Task> end) =>
        _passing = PassAsync(call.Connection, keys, write, end);

    /// <summary>Gives the process a moment to take the input that a client has sent before it left.</summary>
    public Task DrainAsync() => Task.WhenAny(_passing, Task.Delay(TimeSpan.FromSeconds(1), _stop.Token));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _passing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task PassAsync(
        ClientConnection client, DetachKeys? keys, Func<ReadOnlyMemory<byte>, CancellationToken, Task> write,
        Func<Task> end)
    {
        var (input, buffer) = (client.Input.AsStream(leaveOpen: true), new byte[16 << 10]);
        while (keys?.ArePressed != true && await input.ReadAsync(buffer, _stop.Token) is > 0 and var count)
            if ((keys?.Filter(buffer.AsSpan(0, count)) ?? buffer.AsMemory(0, count)) is { IsEmpty: false } bytes)
                await write(bytes, _stop.Token);
        if (keys?.ArePressed == true)
            client.Abort();
        else
            await end();
    }
}
