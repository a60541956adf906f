using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Jobs;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Replicas;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Model.Services;

internal static class ServiceChanges
{
    public static Refusal? Put(Draft draft, string stack, ServiceSpec spec, bool starts = false)
    {
        var known = draft.Service(ServiceIds.Of(stack, spec.Name));
        var next = known?.Clone() ?? new Service
        {
            Id = ServiceIds.Of(stack, spec.Name),
            Stack = stack,
            Name = spec.Name,
            CreatedMs = draft.NowMs,
            Stopped = !starts && (draft.Level >= FormatLevel.Seventh
                || draft.Services.Any(other => other.Stack == stack && other.Stopped)),
        };
        spec = Autoscaler.Keep(known?.Spec, StackDemands.Raise(draft, stack, spec));
        if (known is null || SpecDifference.ReplacesReplicas(known.Spec, spec, draft.Level)
            || (draft.Level < FormatLevel.Fourth && DiffersInNewFields(known.Spec, spec)))
        {
            if (known is not null && IsFirstVersionUp(draft, known))
                next.Rollout.Good = true;
            Rollouts.Begin(next, spec.Clone(), draft.Revision, draft.NowMs, draft.Level);
            Runs.StopOutdated(draft, next);
        }
        else
            Edit(next, spec, draft.Level);
        (next.Removing, next.Handover) = (false, null);
        next.FormerConstraints = known is null ? null : FormerConstraints.After(draft, known, spec);
        if (starts && next.Stopped)
            EndStop(next, draft.NowMs);
        CronTimes.Renew(next, known?.Spec.Job?.Cron, draft.NowMs, draft.Level);
        OrderedCertificates.Give(draft, next);
        if (GiveVirtualIps(draft, next) is { } refusal)
            return refusal;
        if (!next.Equals(known))
            draft.Put(next);
        if (draft.Level >= FormatLevel.Fifth && known is not null && !spec.HasLimitsOf(known.Spec))
            ReplicaLimits.Follow(draft, next);
        return null;
    }

    /// <summary>Changes the given copy. The time of the stop must not count for the deadlines of a rollout.</summary>
    public static void EndStop(Service service, long nowMs)
    {
        (service.Stopped, service.StopReason, service.Down) = (false, "", false);
        service.Rollout?.ResumedMs = nowMs;
    }

    public static Refusal? Scale(Draft draft, ScaleService scale)
    {
        if (draft.Service(scale.ServiceId) is not { Removing: false } service)
            return Unknown(scale.ServiceId);
        if (service.Run is not null)
            return Runs.NotOfRun(service);
        if (service.Stopped)
            return Refuse.Invalid($"service {service.Id}: it is stopped; first run `orc stack start {service.Stack}`");
        if (scale.Replicas is < 0 or > ServiceRules.ReplicasMax)
            return Refuse.Invalid($"service {service.Id}: replicas is {scale.Replicas}; it must be 0 to {ServiceRules.ReplicasMax}");
        if (service.Spec.Mode == ServiceMode.Global)
            return Refuse.Invalid($"service {service.Id}: it runs once on every node (mode global); constraints say on which");
        if (service.Spec.Autoscale is { } auto && (scale.Replicas < auto.Min || scale.Replicas > auto.Max))
            return Refuse.Invalid($"service {service.Id}: replicas is {scale.Replicas}; x-orc-autoscale keeps it within {auto.Min} to {auto.Max}: change that in the file");
        if (draft.Level >= FormatLevel.Fifth && scale.Replicas > 1 && FindSidecar(draft, service) is { } sidecar)
            return Refuse.Invalid(
                $"service {service.Id}: replicas is {scale.Replicas}, but its sidecar {sidecar.Name} joins only one");
        if (service.Spec.Replicas == scale.Replicas)
            return null;
        var next = service.Clone();
        next.Spec.Replicas = scale.Replicas;
        draft.Put(next);
        return null;
    }

    private static ServiceSpec? FindSidecar(Draft draft, Service owner) => draft.Stack(owner.Stack)?.Spec.Services
        .FirstOrDefault(spec => spec.Affinity.Count > 0 && SidecarLinks.OwnersOf(spec).Contains(owner.Name));

    public static Refusal? Remove(Draft draft, string id)
    {
        if (draft.Service(id) is null && Unclaimed.RemoveService(draft, id))
            return null;
        if (draft.Service(id) is not { } service || service is { Removing: true, Handover: null })
            return Unknown(id);
        StartRemoval(draft, service);
        return null;
    }

    /// <summary>Starts to remove the service and its runs. If a whole stack is removed, a run may be gone already,
    /// because it was removed together with its job.</summary>
    public static void StartRemoval(Draft draft, Service service)
    {
        if (draft.Service(service.Id) is { Handover: not null } serving)
            Handovers.End(draft, serving);
        if (draft.Service(service.Id) is not { Removing: false } known)
            return;
        if (known.IsEndedRun())
        {
            Runs.Remove(draft, known);
            return;
        }
        var next = known.Clone();
        next.Removing = true;
        draft.Put(next);
        foreach (var run in known.Runs.Select(draft.Service).OfType<Service>())
            StartRemoval(draft, run);
    }

    public static Refusal? Reap(Draft draft, string id)
    {
        if (draft.Service(id) is not { } service)
            return Unknown(id);
        if (!service.Removing || !draft.ReplicasOf(id).Slots.IsEmpty)
            return Refuse.Conflict($"service {id}: it is not being removed or still has replicas");
        draft.Remove(service);
        Runs.Forget(draft, service);
        return null;
    }

    private static Refusal Unknown(string id) => Refuse.NotFound($"service {id}: there is no such service");

    public static Refusal? GiveVirtualIps(Draft draft, Service service)
    {
        var kept = service.VirtualIps.ToDictionary(v => v.Key, v => v.Value, StringComparer.Ordinal);
        service.VirtualIps.Clear();
        // During a blue-green rollout, the version with the traffic keeps its virtual IPs until it loses the traffic,
        // because clients still use them.
        IEnumerable<NetworkAttachment> old = service.HasNoTraffic() && service.VersionWithTraffic() is { } version
            ? version.Spec.Networks : [];
        foreach (var attachment in service.Spec.Networks.Concat(old)
            .DistinctBy(n => NetworkNames.IdOf(service.Stack, n)).OrderBy(n => n.Network, StringComparer.Ordinal))
        {
            if (draft.Network(NetworkNames.IdOf(service.Stack, attachment)) is not { } network)
                continue;
            var (address, refusal) = VirtualIps.Choose(
                service, attachment, network, kept.GetValueOrDefault(network.Id), draft.Services, draft.Level,
                ChosenAddress.Reserved(draft, service.Stack, network));
            if (refusal is not null)
                return refusal;
            service.VirtualIps[network.Id] = address;
        }
        if (draft.Level >= FormatLevel.Sixth && service.IsUnderWay())
            KeepForOldReplicas(draft, service, kept);
        return null;
    }

    // An address that the file gives to another service cannot stay.
    private static void KeepForOldReplicas(Draft draft, Service service, Dictionary<string, string> kept)
    {
        // The version of a replica that has ended may start again while the rollout waits.
        var replicas = draft.ReplicasOf(service.Id).All
            .Where(replica => replica.IsLive() || draft.Level >= FormatLevel.Seventh).ToList();
        foreach (var (id, address) in kept.Where(known => !service.VirtualIps.ContainsKey(known.Key)))
            if (draft.Network(id) is { } network
                && !ChosenAddress.Reserved(draft, service.Stack, network).Contains(address)
                && replicas.Exists(replica => NetworkUsers.IsOn(replica, id)))
                service.VirtualIps[id] = address;
    }

    private static void Edit(Service service, ServiceSpec spec, int level)
    {
        foreach (var version in service.History)
            new VersionEdits(service.Spec, spec).ApplyTo(version.Spec, level);
        service.Spec = spec.Clone();
    }

    // A leader of an earlier release accepts these as unknown fields, whose change replaces replicas.
    private static bool DiffersInNewFields(ServiceSpec known, ServiceSpec spec) =>
        !Equals(known.AutoUpdate, spec.AutoUpdate) || !Equals(known.Sleep, spec.Sleep)
        || known.StaysAwake != spec.StaysAwake || !Equals(known.Raised, spec.Raised);

    // `orc apply` ends when a first version is up, which is a moment before its rollout is complete.
    private static bool IsFirstVersionUp(Draft draft, Service service) =>
        draft.Level >= FormatLevel.Fourth && service is { History.Count: 0, Rollout: not null } && service.IsUnderWay()
        && draft.ReplicasOf(service.Id).All.ToList() is [_, ..] all && all.TrueForAll(replica => replica.IsServing());
}
