using System.Text.Json.Nodes;

namespace Orchestrator.Integration.DataSearch;

/// <summary>The lab of one story, and the ways to look at it.</summary>
internal sealed class World
{
    public World(Lab lab, Story story, Action<string> trace)
    {
        (Kinds, Trace) = (story.Kinds, trace);
        (Orc, Machines, Journal) = (new Client(lab, trace), new Machines(lab, trace), new Journal(lab, trace));
        Project = new Project(lab, Orc, story.Kinds);
        Backups = new Backups(lab, story, this);
    }

    public IReadOnlyList<DataKind> Kinds { get; }

    public Action<string> Trace { get; }

    public Client Orc { get; }

    public Machines Machines { get; }

    public Journal Journal { get; }

    public Project Project { get; }

    public Backups Backups { get; }

    public async Task<Placement?> PlacementAsync(DataKind data) =>
        Placement.Find(await Orc.ListAsync("volume", "ls"), Project.VolumeOf(data));

    /// <summary>Returns the workers that are ready and not drained.</summary>
    public async Task<IReadOnlyList<string>> UsableWorkersAsync() =>
    [
        .. from node in await Orc.ListAsync("node", "ls")
           where Lab.Text(node!, "status") == "NODE_READY" && !IsDrained(node!)
           orderby Lab.Text(node!, "hostname")
           select Lab.Text(node!, "hostname"),
    ];

    public async Task ActivateAllAsync()
    {
        foreach (var node in (await Orc.ListAsync("node", "ls")).Where(node => IsDrained(node!)))
            await Orc.RunAsync("node", "activate", Lab.Text(node!, "id"));
    }

    /// <summary>Returns the replicas that write this data, also those of a service with an earlier name.</summary>
    public async Task<IReadOnlyList<JsonNode>> ReplicasAsync(DataKind data) =>
    [
        .. (await Orc.ListAsync("ps")).OfType<JsonNode>()
            .Where(replica => Lab.Text(replica, "service").StartsWith(Project.NameOf(data), StringComparison.Ordinal)),
    ];

    /// <summary>Returns all that <c>orc ps</c> says about the wait of a service.</summary>
    public async Task<string> MessageAsync(DataKind data) => string.Join("; ", (await ReplicasAsync(data))
        .SelectMany(replica => new[] { Lab.Text(replica, "message"), Lab.Text(replica["observed"]!, "message") })
        .Where(message => message != "").Distinct());

    /// <summary>Returns whether a writer is at work on a machine that is in order.</summary>
    public bool IsWriting(DataKind data, long sinceMs) =>
        Journal.WriterOf(data, sinceMs) is { } node && Machines.IsUp(node);

    /// <summary>Returns whether the standby has all that was written before a time.</summary>
    public async Task<bool> HasCopyAsync(DataKind data, long ofMs)
    {
        var askedMs = Journal.NowMs;
        return await PlacementAsync(data) is { LagMs: { } lagMs, IsHeld: false } && askedMs - lagMs > ofMs;
    }

    public async Task AwaitServerAsync()
    {
        if (!await Client.WithinAsync(90, async () => (await Orc.AskAsync("node", "ls")).ExitCode == 0))
            throw new FindingException("the server does not return");
    }

    private static bool IsDrained(JsonNode node) =>
        Lab.Text(node, "availability").Contains("DRAIN", StringComparison.Ordinal);
}
