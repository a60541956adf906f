using Orchestrator.Model.Isolating;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Rehearsals;

/// <summary>Turns the resolved spec of a stack into its rehearsal.</summary>
/// <param name="name">The name of the preview.</param>
public sealed class RehearsalSpec(
    ClusterState state, StackSpec parent, RehearsalSource source, RehearsalKind kind, string name)
{
    private readonly RehearsalFiles _files = new RehearsalFiles(state, source);

    private bool IsRelease => kind == RehearsalKind.Release;

    public Rehearsal Plan()
    {
        var spec = Close();
        var leftOut = FindLeftOut(spec);
        spec.Preview.Without.Add(leftOut.Keys);
        spec = PreviewSpec.Of(spec).Spec;
        var mounts = RehearsedMount.Of(parent, spec).ToList();
        var copied = mounts.Where(mount => source.Has(mount.Volume.Source, mount.IsDatabase))
            .Select(mount => mount.Volume).DistinctBy(volume => volume.Name).ToList();
        var isFilled = mounts.ToLookup(mount => copied.Exists(volume => volume.Name == mount.Volume.Name));
        foreach (var service in spec.Services)
            Shrink(service, copied);
        var skipped = spec.Services.Select(service => service.Name)
            .Where(job => IsDone(job) && !isFilled[false].Any(mount => mount.IsWritable && mount.Service.Name == job));
        var judged = spec.Services.Select(service => service.Name).Except([.. skipped, spec.Preview.Check])
            .Where(each => IsChanged(each) || isFilled[true].Any(mount => mount.Service.Name == each)).ToList();
        var empty = isFilled[false].Where(mount => source.FindAround(mount.Volume.Source) is not null).ToList();
        return new Rehearsal(kind, name, spec, copied)
        {
            Judged = judged, SkippedJobs = [.. skipped], Obstacle = FindObstacle(leftOut, empty, judged, copied.Count),
            Jobs = [.. spec.Services.Where(each => each.MayEnd() && IsJob(each.Name)).Select(each => each.Name)],
            Gap = IsRelease ? null : FindGap(empty.Where(mount => judged.Contains(mount.Service.Name))),
            Notes =
            [
                .. leftOut.Select(each => $"the copy lacks service {each.Key}: {each.Value}"),
                .. empty.Select(mount => $"the copy begins without the files of {mount.Volume.Source}").Distinct(),
            ],
        };
    }

    private StackSpec Close()
    {
        var spec = new StackSpec(parent) { Name = PreviewNames.StackOf(parent.Name, name) };
        spec.Preview = new PreviewSettings(spec.Preview ?? new PreviewSettings()) { Outside = false, Clean = "" };
        // The versions stay, so the containers get the contents of production.
        foreach (var secret in spec.Secrets.Where(secret => secret.Kind == SecretKind.Secret))
            secret.ExternalName = "";
        foreach (var service in spec.Services)
        {
            service.Ports.Clear();
            PreviewSpec.RemoveAll(service.Http, route => kind != RehearsalKind.Restore || route.Host.Contains('*'));
        }
        _files.Adapt(spec);
        return spec;
    }

    /// <returns>The reasons by the names of the services.</returns>
    private SortedDictionary<string, string> FindLeftOut(StackSpec spec)
    {
        var trial = PreviewSpec.Of(spec).Spec;
        var reasons = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var mounts = RehearsedMount.Of(parent, trial).ToLookup(mount => mount.Service.Name, mount => mount.Volume);
        foreach (var service in trial.Services)
            if (FindObstacle(spec, service, mounts[service.Name]) is { } reason)
                reasons[service.Name] = reason;
        var own = reasons.Keys.ToList();
        foreach (var service in trial.Services.ExceptBy(own, service => service.Name))
            if (CleaningJobs.WithNeeds(trial, service.Name).Find(own.Contains) is { } needed)
                reasons[service.Name] = $"it needs service {needed}";
        return reasons;
    }

    private string? FindObstacle(StackSpec closed, ServiceSpec service, IEnumerable<PreviewVolume> volumes)
    {
        if (kind == RehearsalKind.Proof && Present(service.Name) is { Stopped: true })
            return "it is stopped";
        if (volumes.GroupBy(volume => volume.Name).Any(same => same.DistinctBy(volume => volume.Source).Count() > 1))
            return "a placeholder gives each replica its own volume";
        return PreviewRules.FindNodeSetting(closed.Name, service)
            ?? volumes.Select(volume => source.FindObstacle(volume.Source)).FirstOrDefault(reason => reason is not null)
            ?? _files.FindStaleCopy(closed.Services.First(each => each.Name == service.Name));
    }

    private string? FindObstacle(
        SortedDictionary<string, string> leftOut, List<RehearsedMount> empty, List<string> judged, int volumes)
    {
        if (volumes > DataGrant.VolumesMost)
            return $"it has {volumes} volumes, and {DataGrant.VolumesMost} are the most";
        if (!IsRelease)
            return judged.Count > 0 ? null : string.Join("; ", leftOut.Select(each => $"{each.Key}: {each.Value}")
                .Prepend("no service with a backup can run in a copy"));
        if (leftOut.Keys.FirstOrDefault(IsChanged) is { } changed)
            return $"service {changed} cannot run in a copy: {leftOut[changed]}; to rehearse the others, write "
                + $"`x-orc-preview: {{without: [{changed}]}}`";
        return empty.Find(mount => mount.IsDatabase) is { } database
            ? $"the files of service {database.Service.Name} are on no node's own disk, so they cannot be copied"
            : null;
    }

    // A database that begins empty is healthy, too.
    private string? FindGap(IEnumerable<RehearsedMount> empty) =>
        (from mount in empty
         where mount.IsWritable && source.FindAround(mount.Volume.Source)!.Exemption == BackupGap.None
         select $"service {mount.Service.Name} has no backup of {mount.Volume.Source}").FirstOrDefault();

    // A rehearsal must not sleep through its verdict, and needs further replicas only for their own data.
    private void Shrink(ServiceSpec service, List<PreviewVolume> copied)
    {
        if (kind != RehearsalKind.Restore)
            service.Sleep = null;
        var id = ServiceIds.Of(parent.Name, service.Name);
        var slots = copied.Where(volume => volume.SourceServiceId == id).Select(volume => volume.SourceSlot);
        if (service is { Mode: ServiceMode.Replicated, Job: null })
            service.Replicas = Math.Min(service.Replicas, slots.Append(1).Max());
    }

    private bool IsChanged(string service) => IsRelease && (Present(service) is not { } present
        || SpecDifference.ReplacesReplicas(
            present.Spec.WithoutDemands(), parent.Services.First(s => s.Name == service)));

    private bool IsJob(string service) => Present(service) is { } present && DataGuards.WouldRunJob(state, present);

    private bool IsDone(string job) => IsJob(job) && !IsChanged(job)
        && !parent.Services.SelectMany(StartSteps.Of).Contains(job) && job != parent.Preview?.Check;

    private Service? Present(string service) =>
        state.Services.GetValueOrDefault(ServiceIds.Of(parent.Name, service)) is { Removing: false } found
            ? found : null;
}
