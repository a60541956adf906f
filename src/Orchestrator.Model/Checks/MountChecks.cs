using Orchestrator.Model.Findings;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the mounts that would get other, older or empty data, and those that would lose their backups.
/// </summary>
internal sealed class MountChecks(StackChange stack, ILookup<string, WrittenData> records, ChangeFacts facts)
{
    private ClusterState State => stack.State;

    /// <summary>Returns why the cluster must not return a service to an earlier spec by itself, or null.</summary>
    public static string? FindObstacle(ClusterState state, Service service, ServiceSpec earlier)
    {
        if (PreviewNames.IsPreview(service.Stack)
            || MountedData.Of(service.Stack, service.Spec, 1).SequenceEqual(MountedData.Of(service.Stack, earlier, 1)))
            return null;
        var change = new StackChange(state, service.Stack, [new ServiceChange(service, earlier)], [earlier])
        {
            IsReturn = true,
        };
        return new MountChecks(change, WrittenData.Index(state), ChangeFacts.None).Find().FirstOrDefault() is { } risk
            ? $"{risk.Problem}; `orc rollback {service.Id}` lets you decide" : null;
    }

    public IEnumerable<ChangeFinding> Find() => stack.Services.SelectMany(
        service => Partings(service).Concat(Successions(service)).SelectMany(FindingsOf).Concat(OfDevices(service)))
        .Concat(stack.IsReturn ? [] : stack.Services.SelectMany(each => OfInnerMounts(each).Concat(OfLayout(each))))
        .Concat(OfBackupCommands());

    private IEnumerable<Parting> Partings(ServiceChange service)
    {
        var id = ServiceIds.Of(stack.Name, service.After.Name);
        foreach (var data in Asked(WrittenData.Of(records[id], service.Before), service.After))
        {
            var now = MountsOf(service.After, data.Slot);
            var next = now.Find(mount => mount.Target == data.Mount.Target);
            if (next is not null && !IsSame(service, data, next) && !IsAdopted(id, data.Slot, next))
                yield return new Parting(service.After.Name, data, next);
            if (next is not null || stack.IsReturn || IsStillMounted(data))
                continue;
            var added = now.Find(mount => IsNew(mount) && !WasMounted(service, data.Slot, mount));
            if (data.IsMounted || (data.Mount.Target.Length == 0 && added is not null))
                yield return new Parting(service.After.Name, data, added);
        }
    }

    // A new service has probably got the name of a leaving one if it has the same mount or the same program.
    private IEnumerable<Parting> Successions(ServiceChange service) =>
        from old in service.Before is null ? stack.Leaving : []
        from data in Asked(WrittenData.Of(records[old.Id], old), service.After)
        where data.IsMounted && !IsStillMounted(data)
        let now = MountsOf(service.After, data.Slot)
        let next = now.Find(mount => mount.IsWritable && mount.Target == data.Mount.Target)
            ?? (ServiceChange.HaveOneProgram(old.Spec, service.After) ? now.Find(IsNew) : null)
        where next is not null
        select new Parting(service.After.Name, data, next) { Predecessor = old };

    private static IEnumerable<WrittenData> Asked(List<WrittenData> all, ServiceSpec spec) =>
        all.Where(data => UseRecords.IsAsked(spec, data.User));

    // A record knows no subpath, and the user has already agreed to a mount that the service has now.
    private bool IsSame(ServiceChange service, WrittenData data, MountedData next) => data.IsMounted
        ? next.HasFilesOf(data.Mount) : next.Volume == data.Mount.Volume || WasMounted(service, data.Slot, next);

    // After a restore of the servers, the running replica is newer than the service's spec.
    private bool IsAdopted(string id, int slot, MountedData next) => State.ReplicasOf(id).Slot(slot).All.Any(replica =>
        replica.IsLive() && replica.SpecRevision == Adoption.UnknownRevision
        && MountsOf(replica.Spec, slot).Contains(next));

    private bool WasMounted(ServiceChange service, int slot, MountedData mount) =>
        service.Before is { } before && MountsOf(before.Spec, slot).Contains(mount);

    private bool IsStillMounted(WrittenData data) => stack.Staying
        .Any(spec => MountsOf(spec, data.Slot).Exists(mount => mount.Overlaps(data.Volume.Name)));

    private bool IsNew(MountedData mount) => mount.IsWritable
        && (!DataPaths.IsPath(mount.Volume) || DataPaths.MayHoldData(mount.Volume))
        && State.Volumes.GetValueOrDefault(mount.Volume)?.Copies.Any(copy => copy.Users.Count > 0) != true;

    private List<MountedData> MountsOf(ServiceSpec spec, int slot) => MountedData.Of(stack.Name, spec, slot);

    private IEnumerable<ChangeFinding> FindingsOf(Parting parting)
    {
        var text = new PartingText(stack, parting, IsStillMounted(parting.Data));
        if (!parting.IsContinued(State) && !facts.IsEmpty(parting.Data.Volume.Name, parting.Data.Copy))
            yield return IsOnlyRead(parting.Data) ? text.NewFiles() : text.OtherData();
        if (parting.LosesBackups(State))
            yield return text.NoBackups();
    }

    // The code of a release, or files that an image has brought, are no data. A database always counts as data.
    private bool IsOnlyRead(WrittenData data) => facts.IsUnchanged(data.Volume.Name, data.Copy)
        && !(stack.State.Services.GetValueOrDefault(data.User.ServiceId) is { } writer
            ? DatabaseFiles.IsDatabase(writer.Spec, data.Mount) : DatabasePaths.Contains(data.Mount.Target));

    private IEnumerable<ChangeFinding> OfInnerMounts(ServiceChange service) =>
        from data in service.Before is { } old ? Asked(WrittenData.Of(records[old.Id], old), service.After) : []
        let now = MountsOf(service.After, data.Slot)
        where data.IsMounted && data.Mount.Detail.Length == 0 && now.Contains(data.Mount)
        from next in now.ExceptBy(MountsOf(service.Before!.Spec, data.Slot).Select(m => m.Target), m => m.Target)
        where next.IsWritable && DataPaths.IsWithin(next.Target, data.Mount.Target)
        let part = next.Target[data.Mount.Target.Length..].TrimStart('/')
        where next.Volume != $"{data.Volume.Name}/{part}"
            && !facts.IsEmpty(data.Volume.Name + ChangeFacts.PartSeparator + part, data.Copy)
        select stack.Create(
            FindingKind.OtherData, service.After.Name, data.Volume.Name,
            $"service {service.After.Name} would no longer see its files in {next.Target}, because {next.Describe()} "
            + $"would hide that part of {data.Mount.Describe()}",
            "to keep the data, undo this change, or copy the files first").Identify(next.Target);

    // A program that keeps its data one directory higher than before finds none there, and begins empty.
    private IEnumerable<ChangeFinding> OfLayout(ServiceChange service) =>
        from data in service.Before is { } old ? Asked(WrittenData.Of(records[old.Id], old), service.After) : []
        let known = MountsOf(service.Before!.Spec, data.Slot).Select(mount => mount.Target)
        from next in MountsOf(service.After, data.Slot).ExceptBy(known, mount => mount.Target)
        where data.IsMounted && IsStillMounted(data) && DataPaths.IsWithin(data.Mount.Target, next.Target)
        where next.HasFilesOf(data.Mount) || VolumeNames.IsOfSlot(next.Volume)
        where !facts.IsEmpty(data.Volume.Name, data.Copy)
        select stack.Create(
            FindingKind.OtherData, service.After.Name, data.Volume.Name,
            $"service {service.After.Name} has written to {data.Mount.Target}, but would keep its data in "
            + $"{next.Target}, where it may begin empty",
            "first convert the files as the notes of its image say").Identify(next.Target);

    private IEnumerable<ChangeFinding> OfBackupCommands() =>
        from old in stack.IsReturn ? [] : stack.Leaving.ExceptBy(stack.Staying.Select(spec => spec.Name), s => s.Name)
        from schedule in State.Cluster?.VolumeSchedules ?? []
        where (schedule.Service == old.Name || schedule.Service == old.Id)
            && schedule.Before.Count + schedule.After.Count > 0
        from next in stack.Staying.Where(spec => MountsOf(spec, 1).Exists(m => m.Volume == schedule.Volume)).Take(1)
        select stack.Create(
            FindingKind.NoBackups, next.Name, schedule.Volume,
            $"the backups of {MountedData.Describe(schedule.Volume)} would fail, because their commands run in service "
            + old.Name,
            "after the apply, repeat orc volume backup schedule with another --service").Identify(old.Name);

    // A volume with a device may have no record. Then only a replica that has started tells of its data.
    private IEnumerable<ChangeFinding> OfDevices(ServiceChange service) =>
        from old in service.Before is { } before && HasStarted(before) ? before.Spec.Container.Mounts : []
        where old is { ReadOnly: false, DriverOptions.Count: > 0 } && old.KindOf() != MountKind.Memory
        let data = MountsOf(service.Before!.Spec, 1).Find(mount => mount.Target == DataPaths.Normalize(old.Target))
        let next = MountsOf(service.After, 1).Find(mount => mount.Target == data?.Target)
        where next is not null && !State.Volumes.ContainsKey(data.Volume)
        where next.Detail != data.Detail || (DataPaths.IsPath(data.Volume) && next.Volume != data.Volume)
        select stack.Create(
            FindingKind.OtherData, service.After.Name, data.Volume,
            $"service {service.After.Name} would no longer see its data in {data.Describe()}, because it would mount "
            + next.Describe(),
            "to keep the data, undo this change, or copy the files first").Identify(next.Describe());

    private bool HasStarted(Service service) => State.ReplicasOf(service.Id).All
        .Any(replica => replica.SpecRevision == service.SpecRevision && replica.Observed?.StartedMs > 0)
        || service.Rollout is { State: RolloutState.RolloutComplete };
}
