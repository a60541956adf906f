using System.Collections.Concurrent;
using Orchestrator.Execution;

namespace Orchestrator.Tests.Control.Hosting;

/// <summary>Runs the real loops of a server, and lets a test end one of them with an error.</summary>
internal sealed class PlantedFaults
{
    private readonly ConcurrentDictionary<string, Attempt> _attempts = new ConcurrentDictionary<string, Attempt>();

    public IReadOnlyList<BackgroundLoop> Running =>
        [.. _attempts.Values.Where(attempt => !attempt.Real.IsCompleted).Select(attempt => attempt.Loop)];

    public int StartsOf(string name) => _attempts.GetValueOrDefault(name)?.Number ?? 0;

    public void Fail(string name) => _attempts[name].Fault.SetException(new InvalidDataException("planted"));

    public async Task StartAsync(BackgroundLoop loop, CancellationToken stop)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var fault = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var real = loop.Run(ending.Token);
        _attempts[loop.Name] = new Attempt(loop, StartsOf(loop.Name) + 1, real, fault);
        var first = await Task.WhenAny(real, fault.Task);
        await ending.CancelAsync();
        await real.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private sealed record Attempt(BackgroundLoop Loop, int Number, Task Real, TaskCompletionSource Fault);
}
