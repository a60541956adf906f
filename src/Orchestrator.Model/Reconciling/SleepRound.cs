namespace Orchestrator.Model.Reconciling;

/// <summary>Reconciles a sleeping service. Each slot keeps its last replica, for the log, the image and the node.
/// </summary>
internal static class SleepRound
{
    public static void Run(Round round, Service service)
    {
        var replicas = round.State.ReplicasOf(service.Id);
        var views = replicas.Unsettled.Select(slot => new SlotView(round, slot, replicas.Slot(slot).All)).ToList();
        foreach (var view in views)
            view.RemoveEnded(keep: view.Number <= service.Spec.Replicas && view.Going.Count == 0 ? 1 : 0);
        // A restored cluster may find a replica that is newer than its backup, and that has clients.
        if (views.Exists(view => view.Up.Count > 0))
            round.Do(new Operation { SetSleep = new SetSleep { ServiceId = service.Id, Phase = SleepPhase.Waking } });
    }
}
