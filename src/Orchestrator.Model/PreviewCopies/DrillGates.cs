using Orchestrator.Model.State;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>Holds the replicas of a drill that would bypass its closed networks and ports.</summary>
internal static class DrillGates
{
    /// <summary>Returns the reason why no replica with this spec may run, or null.</summary>
    public static string? FindObstacle(AccountRecords accounts, string name, StackSpec? stack, ServiceSpec spec)
    {
        var isOnNode = spec.NetworkMode == "host";
        var hasPort = isOnNode || spec.Ports.Any(port => port is { Mode: PortMode.Host, Published: > 0 });
        var lacking = new List<string>();
        if (isOnNode && !Openings.OpensWayOut(accounts, name, stack))
            lacking.Add(Openings.OutsidePermit);
        if (hasPort && !Openings.OpensPorts(accounts, name))
            lacking.Add(Openings.PortsPermit);
        return lacking.Count == 0 ? null
            : $"a drill cannot close {(isOnNode ? "the network" : "a port")} of the node itself; to run the service "
                + $"anyway, use `orc stack allow {name} {string.Join(' ', lacking)}` in the drill";
    }

    /// <summary>Lets the nodes follow a change of permits.</summary>
    public static void Follow(Draft draft, Operation operation)
    {
        if (draft.Level < FormatLevel.Eighth || draft.Cluster is not { IsDrill: true }
            || operation.ChangeAccounts?.UpdatePolicy is not { } update)
            return;
        var stack = draft.Stack(update.Stack)?.Spec;
        // Nodes get an endpoint anew only if its service or its replicas have changed.
        foreach (var service in draft.Services.Where(service => service.Stack == update.Stack).ToList())
        {
            draft.Put(service.Clone());
            foreach (var replica in draft.ReplicasOf(service.Id).All.Where(r => r.IsLive() && r.IsPlaced()).ToList())
                if (FindObstacle(draft.Accounts, update.Stack, stack, replica.Spec) is not null)
                    draft.Stop(replica);
        }
    }
}
