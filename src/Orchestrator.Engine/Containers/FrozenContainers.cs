namespace Orchestrator.Engine.Containers;

/// <summary>Freezes containers until this object is disposed. A file records their ids, so that a restarted agent can
/// thaw them if this one is killed.</summary>
/// <param name="engine">The engine that manages the containers.</param>
/// <param name="record">The path of that file.</param>
internal sealed class FrozenContainers(ContainerEngine engine, string record) : IDisposable
{
    private readonly List<Container> _frozen = [];

    /// <summary>True if the freeze is too short to fail a health check. Such freezes come often, so checks must count
    /// in spite of them.</summary>
    public bool IsBrief { get; init; }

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
    public async Task FreezeAsync(IEnumerable<Container> containers, CancellationToken cancellation)
    {
        var more = new List<Container>();
        foreach (var container in containers)
        {
            await container.AwaitStartAsync(cancellation);
            if (!StandsStill(container))
                more.Add(container);
        }
        // Write the ids to the file before the containers are frozen. This engine can be killed at any moment, and the
        // next one must then thaw them. Append the ids, because the containers of earlier lines are still frozen.
        await File.AppendAllLinesAsync(record, more.Select(c => c.Id), cancellation);
        _frozen.AddRange(more);
        await Task.WhenAll(more.Select(c => IsBrief ? engine.CgroupOf(c).FreezeAsync() : engine.FreezeAsync(c)));
    }

    public bool StandsStill(Container container) => engine.StandsStill(container);

    public void Dispose()
    {
        foreach (var container in _frozen)
            if (!IsBrief)
                engine.Thaw(container);
            else if (!container.IsFrozen)
                engine.ThawCgroup(container);
        File.Delete(record);
    }
}
