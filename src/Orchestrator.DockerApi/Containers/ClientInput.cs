using Orchestrator.DockerApi.Wire;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Passes the input of a hijacked connection to a process, until it is disposed.</summary>
internal sealed class ClientInput : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _passing;

    public ClientInput(DockerCall call, Func<ReadOnlyMemory<byte>, CancellationToken, Task> write, Func<Task> end) =>
        _passing = PassAsync(call.Connection.Input.AsStream(leaveOpen: true), write, end);

    /// <summary>Gives the process a moment to take the input that a client has sent before it left.</summary>
    public Task DrainAsync() => Task.WhenAny(_passing, Task.Delay(TimeSpan.FromSeconds(1), _stop.Token));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _passing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task PassAsync(
        Stream input, Func<ReadOnlyMemory<byte>, CancellationToken, Task> write, Func<Task> end)
    {
        var buffer = new byte[16 << 10];
        while (await input.ReadAsync(buffer, _stop.Token) is > 0 and var count)
            await write(buffer.AsMemory(0, count), _stop.Token);
        await end();
    }
}
