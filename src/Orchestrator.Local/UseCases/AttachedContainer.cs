using Orchestrator.Engine.Containers;

namespace Orchestrator.Local.UseCases;

/// <summary>A client's attachment to one run of a container. Disposing it detaches the client, and the container
/// continues to run.</summary>
internal sealed class AttachedContainer(LocalRunner runner, LocalRun run, AttachSession session) : IAsyncDisposable
{
    public AttachSession Session => session;

    public void Signal(int signal) => run.Container.Signal(signal);

    /// <summary>Waits for the end of the run. If the container is removed automatically, it also waits for
    /// that.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> WaitAsync(CancellationToken cancellation)
    {
        await run.Finished.WaitAsync(cancellation);
        if (runner.Record.Spec.AutoRemove)
            await runner.Removed.WaitAsync(cancellation);
        return LocalView.ExitCode(run.Container);
    }

    public ValueTask DisposeAsync() => session.DisposeAsync();
}
