using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Turns the answers of the nodes into the list of those that have a stack's <see cref="HeldData"/>.</summary>
public static class FoundHolders
{
    /// <summary>Returns the paths and the volumes about which the nodes must be asked.</summary>
    public static IEnumerable<string> NamesOf(ClusterState state, StackSpec stack) =>
        ForeignOf(stack).Concat(stack.Services.SelectMany(spec => HeldData.MadeBy(stack.Name, spec)))
            .Distinct(StringComparer.Ordinal).Where(name => !HeldData.IsRecorded(state, name));

    private static IEnumerable<string> ForeignOf(StackSpec stack) => stack.Services.SelectMany(HeldData.MountedBy);

    public static HolderList Of(ClusterState state, StackSpec stack, NodeAnswers answers)
    {
        var earlier = (state.Stacks.GetValueOrDefault(stack.Name)?.Holders ?? []).ToLookup(data => data.Name);
        var foreign = ForeignOf(stack).ToHashSet();
        // An external volume must exist, but an empty one that the stack could make itself is not worth a node.
        bool Has(Node node, string name) => answers.HasAnswered(node)
            ? answers.Has(node, name) && (foreign.Contains(name) || !answers.HasEmptyVolume(node, name))
            : earlier[name].Any(data => data.NodeIds.Contains(node.Id));
        // If all nodes have a path, it comes with the machine, and so a later node will have it, too.
        bool IsRare(string path) => state.Nodes.Values
            .Any(node => !Has(node, path) && (answers.HasAnswered(node) || earlier.Contains(path)));
        var found = from name in NamesOf(state, stack)
                    let nodes = state.Nodes.Values.Where(node => Has(node, name)).Select(node => node.Id).ToList()
                    where nodes.Count > 0 && (!DataPaths.IsPath(name) || IsRare(name))
                    select new DataHolders { Name = name, NodeIds = { nodes } };
        return new HolderList { Data = { found } };
    }
}
