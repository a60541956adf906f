using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Images;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Jobs;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Services;

/// <summary>Changes the version of a service, and records how far its replicas have been replaced. The methods change
/// the given service, so callers must pass a copy. Objects in the state never change.</summary>
internal static class Rollouts
{
    /// <summary>The number of earlier versions that are kept for rollbacks. The last version whose rollout was
    /// completed is kept in addition, because a rollback returns to it.</summary>
    public const int HistoryMax = 10;

    /// <summary>
    /// Makes the spec the new version of the service, and begins the rollout, which replaces the replicas.
    /// </summary>
    public static void Begin(
        Service service, ServiceSpec spec, ulong revision, long nowMs, int level)
    {
        var isBeside = MayRunBeside(service, spec, level);
        var isConfined = service.Rollout?.Confined == true && spec.Equals(service.Spec);
        if (service.Version > 0)
            Retire(service, nowMs, "");
        service.Spec = spec;
        service.SpecRevision = revision;
        service.Version = ++service.LastVersion;
        service.Rollout = new() { StartedMs = nowMs, WithoutTraffic = { service.Rollout?.WithoutTraffic ?? [] } };
        service.Rollout.Confined = isConfined;
        if (spec.Update?.BlueGreen == true && isBeside && service.History.Count > 0)
            service.Rollout.WithoutTraffic.Add(revision);
    }

    /// <summary>Returns whether a new version may run at the same time as the one with the traffic, as in a blue-green
    /// rollout. It may not if one of them has volumes to which two replicas must not write at the same time.</summary>
    private static bool MayRunBeside(Service service, ServiceSpec next, int level) => level < FormatLevel.Second
        || (!SoleUse.IsNeededBy(next) && (service.Version == 0
            || !SoleUse.IsNeededBy((service.HasNoTraffic() ? service.VersionWithTraffic()?.Spec : null)
                ?? service.Spec)));

    /// <summary>Makes an earlier version the current one again. It keeps its revision, so replicas that still run this
    /// version are not replaced.</summary>
    /// <param name="service">The service.</param>
    /// <param name="to">A version of the service's history.</param>
    /// <param name="message">The reason to leave the current version, or empty if nothing was wrong with it.</param>
    /// <param name="nowMs">The leader's clock.</param>
    /// <param name="level">The cluster's format level (<see cref="FormatLevel"/>).</param>
    /// <param name="opensRoutes">True if the routes lose the guards that later versions have added.</param>
    public static void Return(
        Service service, ServiceVersion to, string message, long nowMs, int level, bool opensRoutes = false)
    {
        var (from, cron, withoutTraffic) =
            (service.Version, service.Spec.Job?.Cron, service.Rollout?.WithoutTraffic.ToList() ?? []);
        // A return from a complete blue-green update is a blue-green rollout, too, so the earlier version starts
        // without traffic. If the update was not complete, the earlier version never lost the traffic, and keeps it.
        if (service.Spec.Update?.BlueGreen == true && !service.IsUnderWay() && !withoutTraffic.Contains(to.SpecRevision)
            && MayRunBeside(service, to.Spec, level))
            withoutTraffic.Add(to.SpecRevision);
        service.History.Remove(to);
        Retire(service, nowMs, message);
        service.Spec = ReturnedSpecs.Of(service.Spec, to.Spec, level, opensRoutes);
        service.SpecRevision = to.SpecRevision;
        service.Version = to.Version;
        service.Rollout = new()
        {
            StartedMs = nowMs, RolledBack = from, Message = message, Good = to.HasWorked(),
            WithoutTraffic = { withoutTraffic }
        };
        CronTimes.Renew(service, cron, nowMs, level);
    }

    /// <summary>Lets a service return with its stack to the last good version, so that replicas of that version stay.
    /// After a complete rollout, only a failure does that, because a person's return is a new version.</summary>
    public static void ReturnWithStack(Draft draft, string stack, ServiceSpec spec, ReleaseFailure? failure)
    {
        if (draft.Service(ServiceIds.Of(stack, spec.Name)) is not { Removing: false, Spec.Job: null } service
            || !(service.IsUnderWay() || failure is not null) || service.LastGood() is not { } good
            || SpecDifference.ReplacesReplicas(good.Spec, spec) || !SpecDifference.ReplacesReplicas(service.Spec, spec))
            return;
        var isBlameless = failure?.Services.Contains(spec.Name) == false;
        var message = isBlameless ? $"its apply has failed in service {failure!.Services[0]}" : failure?.Reason ?? "";
        var next = service.Clone();
        Return(next, good, message, draft.NowMs, draft.Level, opensRoutes: true);
        next.History[^1].IsBlameless = isBlameless;
        draft.Put(next);
    }

    /// <summary>Returns the reason why the service cannot return to that version, or null if it can.</summary>
    /// <param name="service">The service.</param>
    /// <param name="to">A version of the service's history.</param>
    /// <param name="network">Finds a network by its id.</param>
    /// <param name="others">All services.</param>
    public static string? Obstacle(Service service, ServiceVersion to, Func<string, Network?> network, IEnumerable<Service> others)
    {
        if (NetworkNames.IdsOf(service.Stack, to.Spec).FirstOrDefault(id => network(id) is null) is { } gone)
            return $"version {to.Version} is on network {gone}, which is gone";
        if (to.Spec.Networks.Select(a => AddressRefusal(service, a, network, others)).FirstOrDefault(r => r is not null) is { } refusal)
            return $"version {to.Version} finds no address: {refusal.Message}";
        var ports = to.Spec.Ports.Except(service.Spec.Ports).ToLookup(port => port.Published);
        var other = ports.Count == 0 ? null : others.FirstOrDefault(o => o.Id != service.Id && !o.Removing
            && !o.GivesWayTo(service.Stack) && !o.Down
            && o.Spec.Ports.Any(p => ports[p.Published].Any(q => Ports.Clash(q, p, sameService: false))));
        if (other is not null)
            return $"version {to.Version} publishes a port that {other.Id} has taken since";
        return PublishedPorts.RouteConflict(others, service.Stack, to.Spec)?.Message;
    }

    /// <summary>Returns the reason why the replicas of a version from before a demand must not return.</summary>
    public static string? FindWeakness(AccountRecords accounts, Service service, ServiceVersion to) =>
        accounts.DemandsOn(service.Stack).AreMetBy(to.Spec) ? null
            : $"version {to.Version} has less isolation than the cluster's owner demands";

    private static Refusal? AddressRefusal(Service service, NetworkAttachment attachment, Func<string, Network?> network, IEnumerable<Service> others) =>
        network(NetworkNames.IdOf(service.Stack, attachment)) is { } on
            ? VirtualIps.Choose(service, attachment, on, service.VirtualIps.GetValueOrDefault(on.Id), others).Refusal : null;

    /// <summary>Marks the versions that the services of a stack had before it returned to an earlier apply. A version
    /// that was complete once needs no promotion.</summary>
    public static void NoteUndone(Draft draft, IEnumerable<Service> before)
    {
        foreach (var old in before.Where(_ => draft.Level >= FormatLevel.Fifth))
            if (draft.Service(old.Id)?.Clone() is { History: [.., { Message: "" } left] } next
                && left.Version == old.Version)
            {
                left.Undone = true;
                next.Rollout.Promoted |= next.History.Any(
                    version => version.HasWorked() && !SpecDifference.ReplacesReplicas(version.Spec, next.Spec));
                draft.Put(next);
            }
    }

    public static Refusal? Set(Draft draft, SetRollout set)
    {
        if (draft.Service(set.ServiceId) is not { } service)
            return Refuse.NotFound($"service {set.ServiceId}: there is no such service");
        if (service.SpecRevision != set.SpecRevision || service.Rollout is null)
            return Refuse.Conflict($"service {service.Id}: it has another spec meanwhile");
        var next = service.Clone();
        if (!set.RollsBack)
            Advance(next, set, draft);
        else if (next.LastGood() is { } good)
        {
            if (TryReturn(draft, next, good, set.Message) is { } refusal)
                return refusal;
            next.Rollout.Skipped = set.SkippedJobs.Contains(service.Id);
            foreach (var step in set.SkippedJobs.Where(id => id != service.Id).Select(draft.Service).OfType<Service>())
                ReturnStep(draft, step.Clone());
        }
        else
            return Refuse.Conflict($"service {service.Id}: it has no good version to return to");
        // The virtual IPs that only the earlier version needed become free when the new one has all traffic.
        var takesOver = (service.HasNoTraffic() && !next.HasNoTraffic())
            || (draft.Level >= FormatLevel.Sixth && service.IsUnderWay() && !next.IsUnderWay());
        if (takesOver && ServiceChanges.GiveVirtualIps(draft, next) is { } exhausted)
            return exhausted;
        draft.Put(next);
        if (service.IsUnderWay() && !next.IsUnderWay())
            draft.NoteUpdated(next);
        return null;
    }

    // The next apply of the earlier file would otherwise run the earlier step.
    private static void ReturnStep(Draft draft, Service step)
    {
        if (step.LastGood() is not { } good || TryReturn(draft, step, good, "") is not null)
            return;
        step.Rollout!.Skipped = true;
        draft.Put(step);
    }

    private static Refusal? TryReturn(
        Draft draft, Service service, ServiceVersion to, string message, bool opensRoutes = false)
    {
        if ((FindWeakness(draft.Accounts, service, to) ?? Obstacle(service, to, draft.Network, draft.Services))
            is { } obstacle)
            return Refuse.Conflict($"service {service.Id}: {obstacle}");
        if (draft.Level >= FormatLevel.Fourth)
            StopFailingSteps(draft, service);
        var (left, wasConfined) = (service.Spec, service.Rollout?.Confined == true);
        Return(service, to, message, draft.NowMs, draft.Level, opensRoutes);
        Runs.StopOutdated(draft, service);
        if (draft.Level >= FormatLevel.Fourth)
            NoteReturn(service, left, wasConfined, hasFailed: message.Length > 0);
        OrderedCertificates.Give(draft, service);
        return ServiceChanges.GiveVirtualIps(draft, service);
    }

    // An update has changed nothing but the digest, so the version before it is from the same user.
    private static void NoteReturn(Service service, ServiceSpec left, bool wasConfined, bool hasFailed)
    {
        UpdateRecords.NoteReturn(service, left, hasFailed);
        service.Rollout!.Confined = wasConfined && service.UpdateRecord is not null
            && !SpecDifference.ReplacesReplicas(left, service.Spec.WithDigest(left.Container.ImageDigest, []));
    }

    public static Refusal? Steer(Draft draft, SteerRollout steer)
    {
        if (draft.Service(steer.ServiceId) is not { Removing: false } service)
            return Refuse.NotFound($"service {steer.ServiceId}: there is no such service");
        if (service.Run is not null)
            return Runs.NotOfRun(service);
        if (draft.Level >= FormatLevel.Fourth && service.FindOtherVersion(steer.ExpectedSpecRevision) is { } other)
            return Refuse.Conflict(other);
        var next = service.Clone();
        next.Rollout ??= new() { State = RolloutState.RolloutComplete };
        var refusal = steer.Verb switch
        {
            RolloutVerb.RolloutUndo when steer is { ConfirmsRollback: true, ToVersion: 0 }
                && next.FindRolledBackVersion() is { } left => Confirm(left),
            RolloutVerb.RolloutUndo => Undo(draft, next, steer),
            RolloutVerb.RolloutRestart => Restart(next, draft),
            _ => Steer(next, steer.Verb, draft.NowMs),
        };
        if (refusal is null)
            draft.Put(next);
        return refusal;
    }

    // A migration of the rejected version must not succeed later. A first attempt goes on, because it may be half done.
    private static void StopFailingSteps(Draft draft, Service service)
    {
        var steps = StartSteps.Of(service.Spec).Select(name => draft.Service(ServiceIds.Of(service.Stack, name)));
        var open = steps.OfType<Service>()
            .Select(step => (Step: step, Newest: draft.ReplicasOf(step.Id).Slot(1).Newest))
            .Where(run => run.Newest?.State() != ReplicaState.Complete).ToList();
        if (open.Exists(run => run.Newest is { FailuresInRow: > 0 } or { Observed.State: ReplicaState.Failed }))
            foreach (var (step, _) in open)
                draft.Put(new Service(step) { Spec = new ServiceSpec(step.Spec) { Replicas = 0 } });
    }

    private static void Advance(Service service, SetRollout set, Draft draft)
    {
        if (service.Rollout.State == RolloutState.RolloutCanary)
            service.Rollout.ResumedMs = draft.NowMs;
        // A failed version that ends its rollout without replicas keeps its message, and so never counts as good.
        var keepsFailure = draft.Level >= FormatLevel.Fifth && service.Spec is { Replicas: 0, Job: null }
            && service.Spec.Mode == ServiceMode.Replicated && service.Rollout.State == RolloutState.RolloutPaused;
        service.Rollout.State = set.State;
        if (set.Message.Length > 0 || !(service.IsRollback() || keepsFailure))
            service.Rollout.Message = set.Message;
        if (set.State != RolloutState.RolloutComplete)
            return;
        service.Rollout.FinishedMs = draft.NowMs;
        service.Rollout.Held = false;
        GiveTraffic(service, draft);
    }

    /// <summary>Gives the traffic to the current version. If another version had it until now, that one loses
    /// it.</summary>
    private static void GiveTraffic(Service service, Draft draft)
    {
        var (rollout, takesOver) = (service.Rollout, service.HasNoTraffic());
        if (takesOver)
            rollout.TrafficSinceMs = draft.NowMs;
        var others = draft.ReplicasOf(service.Id).All.Where(r => r.IsLive() && r.SpecRevision != service.SpecRevision).Select(r => r.SpecRevision);
        var withoutTraffic = others.Where(r => takesOver || rollout.WithoutTraffic.Contains(r)).Distinct().Order()
            .ToList();
        rollout.WithoutTraffic.Clear();
        rollout.WithoutTraffic.AddRange(withoutTraffic);
    }

    private static Refusal? Undo(Draft draft, Service service, SteerRollout undo)
    {
        var (to, obstacle) = VersionTargets.Choose(service, undo.ToVersion, draft.Level);
        if (to is null)
            return obstacle;
        if ((MeetDemands(draft, service, to) ?? TryReturn(draft, service, to, "", undo.OpensRoutes)) is { } refusal)
            return refusal;
        service.History[^1].Undone = draft.Level >= FormatLevel.Fifth;
        // An earlier version that is a server must start, even if the later one was a job.
        service.Rollout.Skipped = undo.SkipsJob && service.Spec.MayEnd();
        return null;
    }

    // The service is then as after an undo of a paused rollout, so a further undo has its usual meaning.
    private static Refusal? Confirm(ServiceVersion left)
    {
        left.Undone = true;
        return null;
    }

    // A version with other demands gets the present ones. Its new revision keeps its old replicas from staying.
    private static Refusal? MeetDemands(Draft draft, Service service, ServiceVersion to)
    {
        var raised = StackDemands.Raise(draft, service.Stack, to.Spec);
        if (raised.Equals(to.Spec))
            return null;
        if (raised.Equals(service.Spec))
            return Refuse.Invalid(
                $"service {service.Id}: version {to.Version} differs only in the demands of the cluster's owner; "
                + "choose an earlier version");
        if (SpecDifference.ReplacesReplicas(to.Spec, raised))
            (to.SpecRevision, to.Good) = (draft.Revision, false);
        to.Spec = raised;
        return StackDemands.Check(draft, service.Stack, [raised]);
    }

    /// <summary>Replaces all replicas by new ones of the same spec. A complete version needs no second promotion.
    /// </summary>
    public static Refusal? Restart(Service service, Draft draft)
    {
        var isKnown = draft.Level >= FormatLevel.Sixth && (!service.IsUnderWay() || service.Rollout.IsRestart);
        Begin(service, service.Spec.Clone(), draft.Revision, draft.NowMs, draft.Level);
        service.Rollout!.Promoted = service.Rollout.IsRestart = isKnown;
        return null;
    }

    private static Refusal? Steer(Service service, RolloutVerb verb, long nowMs)
    {
        if (!Enum.IsDefined(verb))
            return Refuse.Invalid($"service {service.Id}: {(int)verb} is nothing that can be done to a rollout");
        // Scripts for a service with canaries promote after each restart.
        if (verb == RolloutVerb.RolloutPromote && service.Rollout is { IsRestart: true, Held: false })
            return null;
        if (!service.IsUnderWay())
            return Refuse.Conflict($"service {service.Id}: no rollout is under way; version {service.Version} is complete");
        if (verb == RolloutVerb.RolloutPromote && service.Rollout.State != RolloutState.RolloutCanary)
            return Refuse.Conflict($"service {service.Id}: nothing waits to be promoted");
        service.Rollout.Held = verb == RolloutVerb.RolloutPause;
        if (verb == RolloutVerb.RolloutPause)
            return null;
        service.Rollout.Promoted |= verb == RolloutVerb.RolloutPromote;
        service.Rollout.StartedMs = nowMs;
        service.Rollout.State = RolloutState.RolloutRunning;
        if (!service.IsRollback())
            service.Rollout.Message = "";
        return null;
    }

    private static void Retire(Service service, long nowMs, string message)
    {
        service.History.Add(new ServiceVersion
        {
            Version = service.Version,
            SpecRevision = service.SpecRevision,
            Spec = service.Spec,
            ReplacedMs = nowMs,
            Good = message.Length == 0 && Versions.FateOf(service) == VersionFate.Good,
            Message = message,
        });
        var (good, earlier) = (service.LastGood(), service.VersionWithTraffic());
        while (service.History.Count > HistoryMax
            && service.History.FirstOrDefault(v => v != good && v != earlier) is { } oldest)
            service.History.Remove(oldest);
    }
}
