using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Engine.Containers;

/// <summary>Freezes and thaws all processes of a container by its cgroup. Health checks that fail meanwhile are
/// ignored, because a frozen container cannot answer them.</summary>
public static class ContainerFreezing
{
    /// <summary>Returns whether no process of the container can run at the moment, because the container is frozen or
    /// has ended.</summary>
    public static bool StandsStill(this ContainerEngine engine, Container container) =>
        container.State == ContainerState.Ended || engine.CgroupOf(container).IsFrozen;

    /// <summary>Freezes the container, and completes when all its processes are frozen.</summary>
    /// <exception cref="ContainerException">The container cannot be frozen, and continues to run.</exception>
    public static async Task FreezeAsync(this ContainerEngine engine, Container container)
    {
        container.IsFrozen = true;
        try
        {
            await engine.CgroupOf(container).FreezeAsync();
        }
        catch
        {
            container.IsFrozen = false;
            throw;
        }
    }

    public static void Thaw(this ContainerEngine engine, Container container)
    {
        engine.ThawCgroup(container);
        container.IsFrozen = false;
    }

    /// <summary>Kills each process of a frozen container. If only the first one were killed, the others would run for
    /// a moment after the thaw.</summary>
    public static void KillFrozenProcesses(this ContainerEngine engine, Container container)
    {
        foreach (var pid in engine.CgroupOf(container).Processes)
            Cgroup.Send(pid, Signals.Kill);
    }

    internal static void ThawCgroup(this ContainerEngine engine, Container container)
    {
        try
        {
            engine.CgroupOf(container).Thaw();
        }
        catch (IOException) when (container.State != ContainerState.Running || container.Ended.IsCompleted)
        {
            // The cgroup no longer exists, because the container has ended. There is nothing to thaw.
        }
    }

    /// <summary>Kills a container if it is frozen, and then thaws it. With cgroup version 1, a killed process ends only
    /// after it is thawed.</summary>
    internal static void KillIfFrozen(this ContainerEngine engine, Container container)
    {
        if (container.State != ContainerState.Running || !engine.CgroupOf(container).IsFrozen)
            return;
        container.Signal(Signals.Kill);
        engine.Thaw(container);
    }
}
