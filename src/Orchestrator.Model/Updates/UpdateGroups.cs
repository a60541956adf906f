using Orchestrator.Model.Images;
using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Updates;

/// <summary>Keeps the services of a stack that have one image on one release.</summary>
public static class UpdateGroups
{
    /// <summary>Returns the other services that get a new digest together with this one. Steps of <c>pre_start</c> are
    /// left out, because they follow their service anyway.</summary>
    /// <param name="isAutomatic">Then only services with the same policy count, and the jobs that these await.</param>
    public static IReadOnlyList<Service> PeersOf(ClusterState state, Service service, bool isAutomatic)
    {
        var alike = UpdatePlan.ServicesOf(state, service.Stack).FindAll(other => RunsImageOf(other, service));
        var alone = alike.FindAll(other => !alike.Exists(owner => UpdateSpecs.IsStepOf(owner.Spec, other.Spec)));
        var agreeing = alone.FindAll(other => Equals(other.Spec.AutoUpdate, service.Spec.AutoUpdate));
        bool IsAwaited(Service job) => job.Spec.AutoUpdate is null && agreeing.Exists(each => job.IsStepOf(each.Spec));
        return alone.FindAll(
            other => other.Id != service.Id && (!isAutomatic || agreeing.Contains(other) || IsAwaited(other)));
    }

    public static Operation Join(IReadOnlyList<Operation> updates) => new Operation
    {
        UpdateImage = new UpdateImage(updates[0].UpdateImage)
        {
            Together = { updates.Skip(1).Select(update => update.UpdateImage) },
        },
    };

    /// <summary>Returns the rollbacks of services that still have a digest which a peer of their update has left.
    /// </summary>
    public static IEnumerable<Operation> FindRollbacks(ClusterState state) =>
        from service in state.Services.Values
        where service is { Removing: false, UpdateRecord.Updates.Count: > 0 }
        let update = service.UpdateRecord.Updates[^1]
        let way = WayBack.Plan(state, service)
        where way is not null && HasNothingBut(service, way.Target, update) && MayReturn(state, service, way.Target)
        from peer in UpdatePlan.ServicesOf(state, service.Stack).Where(other => HasLeft(other, update)).Take(1)
        let reason = $"{peer.Name} was updated with it, and was rolled back"
        select new Operation { SetRollout = way.ToOperation(reason) };

    // A job that still runs may be half done.
    private static bool MayReturn(ClusterState state, Service service, ServiceVersion good) =>
        DataGuards.WouldRunJob(state, service)
        ? !state.ReplicasOf(service.Id).All.Any(replica => replica.IsLive())
        : !DataGuards.MayDowngrade(state, service, good.Spec);

    private static bool RunsImageOf(Service other, Service service) => other is { Removing: false, Run: null }
        && (other.Spec.Container.Image, other.Spec.Container.ImageDigest, other.Spec.Container.PullPolicy == "never")
            == (service.Spec.Container.Image, service.Spec.Container.ImageDigest, false);

    // A rollback must not take back a later edit, or a user's return to this digest.
    private static bool HasNothingBut(Service service, ServiceVersion good, PastUpdate update) =>
        service.Spec.Container.ImageDigest == update.Digest && !service.IsRollback()
        && good.Spec.Container.ImageDigest == update.EarlierDigest
        && !SpecDifference.ReplacesReplicas(service.Spec, good.Spec.WithDigest(update.Digest, []));

    private static bool HasLeft(Service peer, PastUpdate update) =>
        peer.UpdateRecord?.Updates is [.., var last] && (last.Digest, last.AtMs) == (update.Digest, update.AtMs)
        && UpdateRecords.FindRejected(peer, update.Digest) is not null;
}
