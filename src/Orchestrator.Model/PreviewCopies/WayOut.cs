using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>Decides which networks of previews and drills are closed.</summary>
public static class WayOut
{
    /// <summary>The file of a branch can close the way out. It cannot open it, because it has had no review.</summary>
    public static bool IsOpen(AccountRecords accounts, StackSpec preview, StackSpec? parent, bool hasData) =>
        !AsksForClosed(preview)
        && Openings.OpensWayOut(accounts, PreviewNames.RootOf(preview.Name), parent, needsPermit: hasData);

    /// <summary>Tells the author of a trusted preview why its calls to the outside fail, unless a file asks for that.
    /// </summary>
    public static IEnumerable<string> Notes(AccountRecords accounts, StackSpec preview, StackSpec? parent, bool hasData)
    {
        var root = PreviewNames.RootOf(preview.Name);
        if (!IsOpen(accounts, preview, parent, hasData) && !AsksForClosed(preview) && !AsksForClosed(parent))
            yield return "the preview reaches no address outside of it; if it has no address or password of "
                + (hasData ? $"production, `orc stack allow {root} {Openings.OutsidePermit}` opens the way"
                    : $"production, `x-orc-preview: {{outside: true}}` in the applied file of {root} opens the way");
    }

    /// <summary>Closes the networks of a drill, and opens those of a real cluster that has the backup of one.</summary>
    public static ClusterState AfterRestore(ClusterState state)
    {
        var draft = new Draft(state, state.Revision, state.Term, 0);
        SetForDrill(draft, state.Cluster is { IsDrill: true });
        return draft.ToState(state.Answered);
    }

    internal static bool IsClosed(Draft draft, Stack preview)
    {
        var hasData = preview.PreviewData?.Volumes.Count > 0;
        var parent = draft.Stack(PreviewNames.RootOf(preview.Name))?.Spec;
        return preview.Preview?.Untrusted == true || !IsOpen(draft.Accounts, preview.Spec, parent, hasData);
    }

    internal static void FollowDrill(Draft draft)
    {
        if (draft is { Level: >= FormatLevel.Eighth, Cluster.IsDrill: true })
            SetForDrill(draft, isDrill: true);
    }

    // A network that stacks share is open only if all of them are.
    private static void SetForDrill(Draft draft, bool isDrill)
    {
        var users = draft.Services.SelectMany(
            service => NetworkNames.IdsOf(service.Stack, service.Spec), (service, id) => (service.Stack, Id: id))
            .ToLookup(use => use.Id, use => use.Stack);
        foreach (var network in draft.Networks.Where(network => !PreviewNames.IsPreview(network.Stack)).ToList())
        {
            var isClosed = isDrill && !users[network.Id].DefaultIfEmpty(network.Stack)
                .All(stack => Openings.OpensWayOut(draft.Accounts, stack, draft.Stack(stack)?.Spec));
            if (network.Closed != isClosed)
                draft.Put(new Network(network) { Closed = isClosed });
        }
    }

    private static bool AsksForClosed(StackSpec? spec) => spec?.Preview is { HasOutside: true, Outside: false };
}
