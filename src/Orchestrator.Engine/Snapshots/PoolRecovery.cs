using Orchestrator.Engine.Containers;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Snapshots;

/// <summary>Makes a pool writable again that btrfs has turned read-only after a failed write. Only a new mount can do
/// that, and no container may keep the old one.</summary>
public sealed class PoolRecovery(ContainerEngine engine)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private bool _isDue;

    /// <returns>True if the pool was mounted again.</returns>
    /// <exception cref="IOException">The pool stays read-only for now. The message has the remedy.</exception>
    public async Task<bool> RunAsync(CancellationToken cancellation)
    {
        _isDue |= engine.Volumes.Pool.IsReadOnly;
        if (!_isDue)
            return false;
        if (engine.Volumes.Pool.IsReadOnly)
            await Task.WhenAll(engine.Containers.Where(UsesPool).Select(user => KillAsync(user, cancellation)));
        engine.Volumes.Pool.MountAgain();
        _isDue = false;
        return true;
    }

    private bool UsesPool(Container container) =>
        container.State == ContainerState.Running && container.Record.Volumes.Any(engine.Volumes.IsPooled);

    // A program can save nothing any more. If it ended in order, `restart: on-failure` would not start it again.
    private async Task KillAsync(Container container, CancellationToken cancellation)
    {
        engine.KillIfFrozen(container);
        container.Signal(Signals.Kill);
        await Task.WhenAny(container.Ended, Task.Delay(s_patience, cancellation));
    }
}
