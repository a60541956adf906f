using Orchestrator.Model.Images;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Plans the return of a stack to an earlier apply, for a person and for the cluster alike.</summary>
public sealed class WayBack(ClusterState state, StackApply apply)
{
    /// <summary>True if the user wants the routes exactly as they were.</summary>
    public bool OpensRoutes { get; init; }

    /// <summary>The names of the services that have failed, if the cluster goes back by itself. It is null for a
    /// person, who also gets earlier images on later data.</summary>
    public IReadOnlyCollection<string>? Failed { get; init; }

    private StackSpec Present => field ??= PresentStacks.WithVersions(state, apply.Stack);

    /// <summary>Plans the return of one service to its last good version. Returns null if it has none.</summary>
    internal static ServiceReturn? Plan(ClusterState state, Service service) =>
        service.LastGood() is { } good ? new ServiceReturn(state, service, good) : null;

    public ReturnPlan Plan()
    {
        var spec = UpdateRecords.Refresh(apply.Spec.Clone(), state.Services.GetValueOrDefault, reverts: true);
        var notes = EarlierApplies.FindRolledBack(state, apply).ToList();
        var programs = Replace(spec, KeepProgram)
            .ConvertAll(name => $"service {name} keeps its image, because that may have changed its data");
        Replace(spec, (current, earlier) =>
            current is null ? earlier : HttpRoutes.KeepCertificates(current.Spec, KeepScale(current, earlier)));
        var unguarded = spec.Services.ToList();
        if (!OpensRoutes)
            Replace(spec, (current, earlier) => KeepGuards(spec, current, earlier));
        var guards = unguarded.Zip(spec.Services, RouteGuards.DescribeKept).SelectMany(each => each)
            .Select(kept => $"{kept}; {RouteGuards.Remedy}").ToList();
        if (programs.Count + guards.Count > 0 || Failed is not null)
            AddUsedObjects(spec);
        KeepRouteSecrets(spec);
        KeptVolumes.Resolve(state, spec);
        var jobs = spec.Services.Where(service => IsSkipped(spec, service)).Select(service => service.Name).ToList();
        notes.AddRange([.. programs, .. guards, .. FindKeptSecrets(spec), .. jobs.Select(DescribeJob)]);
        return new ReturnPlan(spec, jobs, notes)
        {
            IsPartial = programs.Count + guards.Count > 0,
            CountsUpdates = Failed is not null,
            Obstacle = Failed is null ? null : FindRenamedDowngrade(spec),
        };
    }

    /// <summary>Returns the names of the services whose specs the function has changed.</summary>
    private List<string> Replace(StackSpec spec, Func<Service?, ServiceSpec, ServiceSpec> keep)
    {
        var changed = new List<string>();
        foreach (var (index, earlier) in spec.Services.Index().ToList())
            if (!(spec.Services[index] = keep(Find(earlier.Name), earlier)).Equals(earlier))
                changed.Add(earlier.Name);
        return changed;
    }

    private Service? Find(string name) =>
        state.Services.GetValueOrDefault(ServiceIds.Of(apply.Stack, name)) is { Removing: false } found ? found : null;

    private ServiceSpec KeepProgram(Service? current, ServiceSpec earlier)
    {
        if (Failed is null || current is null || !(Failed.Contains(earlier.Name)
            ? DataGuards.WouldDowngrade(state, current, earlier) : DataGuards.MayDowngrade(state, current, earlier)))
            return earlier;
        var kept = Present.Services.FirstOrDefault(service => service.Name == earlier.Name)?.Clone() ?? earlier;
        foreach (var gone in kept.DependsOn.ExceptBy(apply.Spec.Services.Select(s => s.Name), d => d.Service).ToList())
            kept.DependsOn.Remove(gone);
        return kept;
    }

    // A service that has got another name cannot keep its image, because the others would call the earlier name.
    private string? FindRenamedDowngrade(StackSpec spec) =>
        (from earlier in spec.Services.Where(service => Find(service.Name) is null)
         from later in Present.Services.ExceptBy(spec.Services.Select(service => service.Name), s => s.Name)
         where MountedData.Of(apply.Stack, earlier, 1).Exists(mount => mount.IsWritable
             && MountedData.Of(apply.Stack, later, 1).Exists(other => other.Overlaps(mount.Volume)))
         where DataGuards.MayDowngrade(state, Find(later.Name)!, earlier)
         select $"service {earlier.Name} would start an earlier image on data that {later.Name} may have converted")
        .FirstOrDefault();

    private ServiceSpec KeepGuards(StackSpec spec, Service? current, ServiceSpec earlier)
    {
        var returning = spec.Services.SelectMany(service => service.Http).Select(HttpRoutes.Name);
        return RouteGuards.Keep(
            [.. Present.Services.SelectMany(service => service.Http)],
            current?.Spec.Http.ExceptBy(returning, HttpRoutes.Name) ?? [], PortGuards.Keep(current?.Spec, earlier));
    }

    // A number that no apply has set comes from scaling, which the rollback must not undo.
    private ServiceSpec KeepScale(Service current, ServiceSpec earlier) =>
        EarlierApplies.Of(state, state.Stacks[apply.Stack])[^1].Spec.Services
            .Any(applied => applied.Name == current.Name && applied.Replicas != current.Spec.Replicas)
            ? ReturnedSpecs.KeepReplicas(current.Spec, earlier, state.FormatLevel) : earlier;

    private bool IsSkipped(StackSpec spec, ServiceSpec earlier) =>
        Find(earlier.Name) is { } current
            ? SpecDifference.ReplacesReplicas(current.Spec.WithoutDemands(), earlier) && earlier.MayEnd()
                && DataGuards.WouldRunJob(state, current)
            : DataGuards.WouldRunJob(earlier, spec.Services) || WasDoneAtRemoval(earlier);

    private bool WasDoneAtRemoval(ServiceSpec earlier) => earlier.Rollback?.RunsAgain != true
        && state.Histories.GetValueOrDefault(apply.Stack)?.Applies
            .Any(later => later.Number > apply.Number && later.RemovedJobs.Contains(earlier.Name)) == true;

    private string DescribeJob(string name) => DataGuards.DescribeSkip(apply.Stack, name);

    // A service that keeps its image or its protections may need networks, volumes and secrets that the earlier apply
    // lacks.
    private void AddUsedObjects(StackSpec spec)
    {
        var networks = spec.Services.SelectMany(service => service.Networks).Select(joined => joined.Network)
            .Except(spec.Networks.Select(network => network.Name));
        spec.Networks.AddRange([.. Present.Networks.IntersectBy(networks, network => network.Name)]);
        var volumes = spec.Services.SelectMany(service => service.Container.Mounts).Select(mount => mount.Source);
        spec.Volumes.AddRange([.. Present.Volumes.ExceptBy(spec.Volumes.Select(v => v.Name), v => v.Name)
            .Where(volume => volumes.Contains(volume.Name) || volumes.Contains(volume.ExternalName))]);
        var secrets = spec.Services.SelectMany(PresentStacks.SecretsIn).Select(used => (used.Kind, used.Name))
            .Except(spec.Secrets.Select(secret => (secret.Kind, secret.Name)));
        spec.Secrets.AddRange([.. Present.Secrets.IntersectBy(secrets, secret => (secret.Kind, secret.Name))]);
    }

    // The plan would otherwise announce a content that nobody gets.
    private void KeepRouteSecrets(StackSpec spec)
    {
        var used = spec.Services.SelectMany(SecretUsers.VersionsIn).ToHashSet();
        var present = state.Stacks[apply.Stack].Spec.Secrets;
        foreach (var (index, old) in spec.Secrets.Index().Where(each => !used.Contains(each.Item.Version)).ToList())
            if (present.FirstOrDefault(now => (now.Kind, now.Name) == (old.Kind, old.Name)) is { } kept
                && used.Contains(kept.Version))
                spec.Secrets[index] = kept.Clone();
    }

    private IEnumerable<string> FindKeptSecrets(StackSpec spec) =>
        RouteSecretsOf(spec).Except(RouteSecretsOf(apply.Spec))
            .IntersectBy(RouteSecretsOf(apply.Spec).Select(secret => secret.Name), secret => secret.Name)
            .Select(secret =>
                $"the routes keep the present content of secret {secret.Name}; only an apply changes their users");

    private static IEnumerable<RouteSecret> RouteSecretsOf(StackSpec spec) =>
        spec.Services.SelectMany(service => service.Http).SelectMany(route => route.OptionSecrets())
            .Where(secret => !secret.IsConfig);
}
