using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Runtime.Keeping;

/// <summary>
/// Kills containers with a lease if the engine has not renewed the lease in time. This must also work if the engine is
/// dead or the machine has lost its network, so no other program is asked. Shortly before the end of a lease, the
/// engine sends the container a stop signal. If no engine is connected, the keeper does this.
/// The same timer ends the pause of a copy, so that no container stays frozen because of its engine.
/// </summary>
internal sealed class Leases(Keeper keeper, CgroupLayout layout) : EventSource, IDisposable
{
    private const long ThawAgainMs = 1000;

    private readonly BootTimer _timer = new();

    public override int Descriptor => _timer.Descriptor;

    public override void Ready(PollEvents events) => Check();

    /// <param name="fromMs">The new start of the leases, by the <see cref="BootClock"/>.</param>
    /// <param name="id">If it is set, only the lease of this container is renewed.</param>
    public void Renew(long fromMs, string? id)
    {
        // A lease that has already ended must not be renewed. After the machine was suspended, the engine's message may
        // arrive before the timer fires. So check the leases first.
        Check();
        foreach (var container in keeper.Containers)
            if (id is null || container.Request.Id == id)
                container.Renew(Math.Min(fromMs, BootClock.NowMs));
        Check();
    }

    public void Check()
    {
        var (nowMs, nextMs) = (BootClock.NowMs, long.MaxValue);
        foreach (var container in keeper.Containers)
        {
            if (container.ThawsAtMs > 0 && (container.ThawsAtMs <= nowMs || !keeper.HasEngine))
                Thaw(container, nowMs);
            if (container.ThawsAtMs > 0)
                nextMs = Math.Min(nextMs, container.ThawsAtMs);
            if (container.LeaseEndsMs <= nowMs)
            {
                container.Lapse();
                continue;
            }
            if (container.StopsAtMs <= nowMs && !keeper.HasEngine)
                container.RequestStop();
            nextMs = Math.Min(nextMs, container.StopsAtMs > nowMs ? container.StopsAtMs : container.LeaseEndsMs);
        }
        _timer.Set(nextMs == long.MaxValue ? 0 : nextMs);
    }

    public void Dispose() => _timer.Dispose();

    private void Thaw(KeptContainer container, long nowMs)
    {
        // A slow engine may freeze the container only after this moment.
        container.ThawsAtMs = keeper.HasEngine ? nowMs + ThawAgainMs : 0;
        if (container.Process is null)
            return;
        try
        {
            new CgroupFreezer(layout, new Cgroup(layout, container.CgroupPath)).Thaw();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The cgroup was just removed, and the keeper must go on for the other containers.
        }
    }
}
