namespace Orchestrator.Model.Placement;

/// <summary>The reasons why a node that may take a replica suits it less than others. None of them refuses it.
/// </summary>
/// <param name="SharedGpus">The number of GPUs that the replica would share with others of its stack.</param>
/// <param name="MissingBytes">The part of the service's measured size for which the node has no room.</param>
/// <param name="HasLittleDisk">True if the replica writes data, and other nodes have much more room for it.</param>
internal readonly record struct Drawback(int SharedGpus, long MissingBytes, bool HasLittleDisk)
{
    private const long LittleDiskBytes = 5L << 30, AmpleDiskBytes = 50L << 30;

    /// <summary>Returns the free disk below which a node has little. A disk that is just somewhat smaller must not
    /// drive all data to one machine.</summary>
    public static long FindDiskLimit(IEnumerable<Node> nodes)
    {
        var most = nodes.Select(node => node.Room?.FreeDiskBytes ?? 0).DefaultIfEmpty().Max();
        return Math.Min(most / 2, Math.Clamp(most / 4, LittleDiskBytes, AmpleDiskBytes));
    }

    public string Describe() => this switch
    {
        { SharedGpus: > 0 } => "the replica would share a GPU",
        { MissingBytes: > 0 } => $"it lacks {Amount.Bytes(MissingBytes)} for the measured size",
        _ => HasLittleDisk ? "it has little free disk" : "",
    };
}
