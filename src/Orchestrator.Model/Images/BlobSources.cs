namespace Orchestrator.Model.Images;

/// <summary>Decides from which nodes a node reads a blob, such as a layer of an image. A node may read from another one
/// that still receives the blob, so all nodes get a new image at nearly the same time.</summary>
public static class BlobSources
{
    /// <summary>If this many nodes already read the blob from one node, other sources are preferred. So no node must
    /// send the blob to all others.</summary>
    public const int ReadersMost = 3;

    private const int ChosenMost = 3;

    /// <param name="asker">The node that needs the blob.</param>
    /// <param name="holders">The nodes that have the blob.</param>
    /// <param name="transfers">The nodes that receive it, or have received it lately.</param>
    /// <param name="failed">The nodes from which the asker could not read it.</param>
    /// <param name="forChanges">True if the asker needs only a small part. So nodes that still receive the blob are
    /// left out, and the number of readers only decides the order.</param>
    /// <returns>The best node first. Empty: the asker downloads the blob from a registry.</returns>
    public static IReadOnlyList<string> Choose(
        string asker, IEnumerable<string> holders, IReadOnlyCollection<BlobTransfer> transfers,
        IReadOnlyCollection<string> failed, bool forChanges = false)
    {
        // A node reads only from nodes that asked before it. Otherwise two nodes could each wait for data from the
        // other one, and neither would get any.
        var own = transfers.FirstOrDefault(t => t.NodeId == asker)?.Number ?? long.MaxValue;
        var complete = holders.Concat(transfers.Where(t => t.IsComplete).Select(t => t.NodeId)).ToHashSet();
        var arriving = transfers.Where(t => t.Number < own && !complete.Contains(t.NodeId));
        var readers = transfers.Where(t => t is { IsComplete: false, Source: not null } && t.NodeId != asker)
            .CountBy(t => t.Source!).ToDictionary();
        int ReadersOf(string node) => readers.GetValueOrDefault(node);
        return
        [
            .. complete.Select(n => (Node: n, IsArriving: false, Order: (long)ReadersOf(n)))
                .Concat(arriving.Select(t => (Node: t.NodeId, IsArriving: true, Order: t.Number)))
                .Where(c => c.Node != asker && !failed.Contains(c.Node) && !(forChanges && c.IsArriving))
                .OrderBy(c => ReadersOf(c.Node) >= ReadersMost).ThenBy(c => c.IsArriving).ThenBy(c => c.Order)
                .Select(c => c.Node).Take(ChosenMost),
        ];
    }
}
