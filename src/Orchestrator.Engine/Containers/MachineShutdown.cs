namespace Orchestrator.Engine.Containers;

/// <summary>Stops containers before their machine shuts down.</summary>
public static class MachineShutdown
{
    private const long DefaultMs = 10_000;

    // systemd kills what is left some time later.
    private static readonly TimeSpan s_longest = TimeSpan.FromMinutes(5);

    /// <summary>Returns how long the slowest running container may take to stop.</summary>
    public static TimeSpan LongestStop(this ContainerEngine engine) => engine.Containers
        .Where(c => c.State == ContainerState.Running).Select(c => Grace(c.Record)).DefaultIfEmpty().Max();

    /// <summary>Stops all containers with their own signals and times. Their records and files stay.</summary>
    public static Task StopAllAsync(this ContainerEngine engine) =>
        Task.WhenAll(engine.Containers.Select(container => StopAsync(engine, container)));

    private static async Task StopAsync(ContainerEngine engine, Container container)
    {
        await container.Gate.WaitAsync();
        if (container.Record is { State: ContainerState.Running, IsKept: false })
            container.Become(container.Record with { EndsWithMachine = true });
        container.Gate.Release();
        engine.KillIfFrozen(container);
        await container.StopAsync(Grace(container.Record));
    }

    private static TimeSpan Grace(ContainerRecord record) => record.StopGraceMs switch
    {
        0 => TimeSpan.FromMilliseconds(DefaultMs),
        < 0 => s_longest,
        var milliseconds => TimeSpan.FromMilliseconds(Math.Min(milliseconds, s_longest.TotalMilliseconds)),
    };
}
