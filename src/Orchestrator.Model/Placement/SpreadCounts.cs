using System.Runtime.InteropServices;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Placement;

/// <summary>The number of a service's replicas in each group of nodes. A preference such as "spread over
/// node.labels.zone" makes a group for each value of the label. The next preference divides these groups. Nodes without
/// the label form a group of their own. Only nodes that accept replicas are included, because the replicas on other
/// nodes are about to move to them.</summary>
internal sealed class SpreadCounts
{
    private readonly Dictionary<string, int> _byPath = new(StringComparer.Ordinal);
    private readonly ServiceSpec _spec;

    public SpreadCounts(Placing placing, IEnumerable<Candidate> nodes)
    {
        _spec = placing.Spec;
        foreach (var node in nodes)
            Add(PathsOf(node), placing.Counts.Staying(node.Node.Id));
    }

    /// <summary>Returns the groups of the node from the outermost to the innermost, such as "a" and "a rack7". The
    /// parts are separated by NUL, which no label contains.</summary>
    public string[] PathsOf(Candidate candidate)
    {
        var paths = new string[_spec.Spread.Count];
        for (var i = 0; i < paths.Length; i++)
            paths[i] = (i == 0 ? "" : paths[i - 1] + "\0") + NodeField.Of(candidate.Node, _spec.Spread[i], candidate.Cluster);
        return paths;
    }

    public int Of(string path) => _byPath.GetValueOrDefault(path);

    public void Add(string[] paths, int more)
    {
        foreach (var path in paths)
            CollectionsMarshal.GetValueRefOrAddDefault(_byPath, path, out _) += more;
    }

    /// <summary>Compares two groups. A negative result means that the next replica goes to the first one.</summary>
    public int Compare(string[] a, string[] b)
    {
        for (var level = 0; level < a.Length; level++)
            if (Of(a[level]) != Of(b[level]))
                return Of(a[level]).CompareTo(Of(b[level]));
        return 0;
    }
}
