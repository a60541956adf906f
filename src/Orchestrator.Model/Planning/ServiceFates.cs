using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Planning;

/// <summary>Compares a cluster before and after a departure, and says what has become of each service.</summary>
internal sealed class ServiceFates(RunningSlots before, RunningSlots after)
{
    private readonly HashSet<string> _hosted =
    [
        .. from id in after.Cluster.Departure.NodeIds
           from replica in before.Cluster.State.ReplicasOn(id).All.Values
           where replica.IsLive()
           select replica.ServiceId,
    ];

    private Departure Departure => after.Cluster.Departure;

    /// <summary>A run of a job is listed only if it is on a leaving node.</summary>
    public List<ServiceFate> List() =>
    [
        .. from service in before.Cluster.State.Services.Values
           where !service.Removing && !service.Stopped && (service.Run is null || _hosted.Contains(service.Id))
           select service.IsAsleep() || service.Spec.IsScheduled() ? OfIdle(service) : OfActive(service),
    ];

    private ServiceFate OfActive(Service service)
    {
        var had = before.Of(service.Id);
        var isUntouched = Departure.HasLeader && !_hosted.Contains(service.Id) && !service.Spec.HasSharedVolume()
            && ReferenceEquals(before.Cluster.State.ReplicasOf(service.Id), after.Cluster.State.ReplicasOf(service.Id));
        var has = isUntouched ? had
            : after.Of(service.Id).Where(slot => !before.KeepsFailing(slot.Value)).ToDictionary();
        var fate = new ServiceFate { Service = service.Id, Replicas = had.Count, Remaining = has.Count };
        if (!isUntouched && !TryWait(fate, new WaitCauses(after.Cluster, service), had, has) && !TryFailOver(fate))
            NoteMoves(fate, service, [.. had.Values.Where(HasLeft)], has);
        return fate;
    }

    // An idle service loses no replica, so the question is whether it can start as before.
    private ServiceFate OfIdle(Service service)
    {
        var (earlier, started) = before.Cluster.Start(service);
        var had = new RunningSlots(earlier).Of(started.Id);
        (var later, started) = after.Cluster.Start(service);
        var has = new RunningSlots(later).Of(started.Id);
        var fate = new ServiceFate { Service = service.Id, Replicas = had.Count, Remaining = has.Count, Idle = true };
        if (!TryWait(fate, new WaitCauses(later, started), had, has))
            TryFailOver(fate);
        return fate;
    }

    private bool TryWait(
        ServiceFate fate, WaitCauses causes, Dictionary<int, Replica> had, Dictionary<int, Replica> has)
    {
        // The replica of a global service belongs to its node, and is missed only if it was the last one.
        var missed = had.Values.Where(replica => has.Count < had.Count && !has.ContainsKey(replica.Slot))
            .FirstOrDefault(replica => has.Count == 0 || !Departure.Takes(replica) || !IsGlobal(replica.Spec));
        var cause = missed is not null ? causes.OfMissed(missed)
            : has.Values.FirstOrDefault(Departure.Takes) is { } staying ? causes.OfStaying(staying) : null;
        if (cause is null)
            return false;
        (fate.Fate, fate.Reason, fate.Remedy) = (Fate.Waits, cause.Reason, cause.Remedy);
        return true;
    }

    private bool TryFailOver(ServiceFate fate)
    {
        if (after.Cluster.Failovers.Where(each => each.Group.IsUsedBy(fate.Service)).ToList() is not [_, ..] failovers)
            return false;
        fate.Fate = Fate.FailsOver;
        fate.Nodes.Add(failovers.Select(each => each.To.Hostname).Distinct().Order(StringComparer.Ordinal));
        if (failovers.Max(each => each.LossMs) is > 0 and var lossMs)
            fate.Reason = $"up to {Amount.Time(lossMs)} of writes are lost";
        return true;
    }

    private void NoteMoves(ServiceFate fate, Service service, List<Replica> left, Dictionary<int, Replica> has)
    {
        if (left.Count == 0)
            return;
        if (IsGlobal(service.Spec))
        {
            fate.Reason = "it runs on each other node";
            return;
        }
        fate.Fate = Fate.Moves;
        fate.Nodes.Add(left.Select(replica => has.GetValueOrDefault(replica.Slot)).OfType<Replica>()
            .Select(next => after.Cluster.State.Nodes[next.NodeId].Hostname).Distinct().Order(StringComparer.Ordinal));
        if (left.SelectMany(FindFilesLeft).FirstOrDefault() is { } volume)
            (fate.Reason, fate.Remedy) = ($"it begins without the files of the anonymous volume {volume}",
                "if they matter, keep them in a named volume");
        else if (!Departure.IsDrain && left.Find(replica => replica.Spec.IsFenced()) is { } fenced)
            fate.Reason = $"it must not run twice, so it takes {Amount.Time(StableIdentity.GoneAfterMs(fenced.Spec))}";
    }

    private IEnumerable<string> FindFilesLeft(Replica replica) =>
        VolumeNames.Pinning(replica.Stack, replica.Spec, replica.Slot).Where(name => Departure.Takes(replica)
            && VolumeNames.IsOfSlot(name)
            && after.Cluster.State.Volumes.GetValueOrDefault(name)?.On(replica.NodeId)
                is { LeftBehind: false, Kind: not PathKind.PathUnchangedFile });

    private bool HasLeft(Replica replica) => Departure.Takes(replica)
        || after.Cluster.State.Replicas.GetValueOrDefault(replica.Id)?.WhyWaiting() == ReplicaReason.Preempted;

    private static bool IsGlobal(ServiceSpec spec) => spec.Mode == ServiceMode.Global;
}
