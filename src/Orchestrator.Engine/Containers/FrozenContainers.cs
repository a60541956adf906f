using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>Freezes containers until this object is disposed. The keeper thaws them if this agent hangs or is killed.
/// A file records their ids for the next agent, because the keeper may be killed, too.</summary>
/// <param name="engine">The engine that manages the containers.</param>
/// <param name="record">The path of that file.</param>
internal sealed class FrozenContainers(ContainerEngine engine, string record) : IDisposable
{
    private readonly List<Container> _frozen = [];
    private readonly Dictionary<Container, int> _freezesAtStart = [];

    /// <summary>True if the freeze is too short to fail a health check. Such freezes come often, so checks must count
    /// in spite of them.</summary>
    public bool IsBrief { get; init; }

    /// <summary>The keeper ends a pause after this time.</summary>
    public long LimitMs { get; init; } = (long)FreezeTimeouts.Keeper.TotalMilliseconds;

    /// <summary>Thaws the containers that are still frozen because the last agent was killed.</summary>
    public static void Thaw(ContainerEngine engine, string record)
    {
        foreach (var container in File.ReadAllLines(record).Select(engine.Find).OfType<Container>())
            engine.Thaw(container);
        File.Delete(record);
    }

    /// <summary>Freezes the containers that are not frozen yet. Containers that a user has paused are left out, because
    /// they must stay paused when the others are thawed.</summary>
    /// <exception cref="ContainerException">A container cannot be frozen.</exception>
    public async Task FreezeAsync(IReadOnlyList<Container> containers, CancellationToken cancellation)
    {
        var more = new List<Container>();
        foreach (var container in containers)
        {
            await container.AwaitStartAsync(cancellation);
            if (!engine.StandsStill(container))
                more.Add(container);
        }
        // Write the ids to the file before the containers are frozen. This engine can be killed at any moment, and the
        // next one must then thaw them. Append the ids, because the containers of earlier lines are still frozen.
        await File.AppendAllLinesAsync(record, more.Select(c => c.Id), cancellation);
        await engine.Keeper.AwaitUpgradeAsync();
        _frozen.AddRange(more);
        await Task.WhenAll(more.Select(FreezeAsync));
        foreach (var container in containers)
            _freezesAtStart[container] = container.AllFreezes;
    }

    /// <summary>Returns whether the container has stood still since the last freeze by this object. It may have run
    /// between the early end of this pause and the start of another one.</summary>
    public bool StandsStill(Container container) =>
        engine.StandsStill(container) && _freezesAtStart.GetValueOrDefault(container, -1) == container.AllFreezes;

    public void Dispose()
    {
        foreach (var container in _frozen)
            if (!IsBrief)
                engine.Thaw(container);
            else if (!container.IsFrozen)
                engine.ThawCgroup(container);
        foreach (var container in _frozen)
            engine.Keeper.ThawAt(container.Id, 0);
        File.Delete(record);
    }

    private Task FreezeAsync(Container container)
    {
        engine.Keeper.ThawAt(container.Id, BootClock.NowMs + LimitMs);
        if (!IsBrief)
            return engine.FreezeAsync(container);
        container.CountBriefFreeze();
        return engine.CgroupOf(container).FreezeAsync();
    }
}
