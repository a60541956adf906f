using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Model.Stacks;

/// <summary>Turns an apply of some services into one of the whole stack, in which the others stay as they are. So it
/// passes the same checks as any apply.</summary>
/// <param name="file">All services of the user's file.</param>
/// <param name="inactive">The services that the file has in other profiles.</param>
public sealed class ScopedApply(ClusterState state, StackSpec file, ApplyScope scope, IEnumerable<string> inactive)
{
    private const int MaxNameLength = 100;

    /// <summary>The revision of the stack from which the kept services come.</summary>
    public ulong Revision => StackEdits.RevisionOf(state, file.Name);

    public bool KeepsDigests => scope.KeepsDigests;

    /// <summary>The stored specs of the services that stay as they are.</summary>
    public IReadOnlyDictionary<string, ServiceSpec> Kept => field ??= Present.Services
        .Where(service => !IsChosen(service.Name) && !(scope.RemovesOrphans && IsOrphan(service.Name)))
        .ToDictionary(service => service.Name);

    /// <summary>The services whose stop the apply does not end.</summary>
    public IReadOnlyList<string> Unstarted =>
        [.. Kept.Keys, .. scope.OnlyCreates ? Chosen.Select(service => service.Name) : []];

    /// <summary>The operations that follow the apply in its change.</summary>
    public IEnumerable<Operation> Sequels => Running is [_, ..] names
        ? Renewals.Concat(Endings.Order(state, file.Name, names, scope.Ending)) : Renewals;

    private List<string> Running =>
    [
        .. Present.Services.Select(service => service.Name).Where(name => !Kept.ContainsKey(name)
            && state.Services.GetValueOrDefault(ServiceIds.Of(file.Name, name)) is { Stopped: false }),
    ];

    private IEnumerable<Operation> Renewals =>
        from name in scope.RenewsVolumes ? scope.Recreated : []
        select new Operation { RenewVolumes = new RenewVolumes { ServiceId = ServiceIds.Of(file.Name, name) } };

    private StackSpec Present => field ??= PresentStacks.Of(state, file.Name);

    private List<ServiceSpec> Chosen => field ??=
        [.. file.Services.Where(service => scope.Services.Count == 0 || scope.Services.Contains(service.Name))];

    private HashSet<string> Staying => field ??= [.. Chosen.Select(service => service.Name), .. Kept.Keys];

    /// <summary>Returns the reason why the scope does not fit the file, or null.</summary>
    public string? FindError()
    {
        if (Math.Max(file.Services.Count, scope.Services.Count + scope.Recreated.Count) > 2 * SpecRules.ServicesMax
            || file.Services.Any(service => service.Container is null))
            return $"stack {file.Name}: expected up to {SpecRules.ServicesMax} services, each with a container";
        if (PreviewNames.IsPreview(file.Name))
            return $"{file.Name} is a preview, which is always applied as a whole; use `orc apply --preview`";
        return scope.Services.Concat(scope.Recreated).FirstOrDefault(name => !IsChosen(name)) is { } unknown
            ? $"stack {file.Name}: the apply has no service {ShortText.Line(unknown, MaxNameLength)}" : null;
    }

    /// <summary>Returns the whole stack, in the form in which a client would send it.</summary>
    public StackSpec Merge()
    {
        var services = file.Services.Select(each => IsChosen(each.Name) ? each : Kept.GetValueOrDefault(each.Name))
            .OfType<ServiceSpec>().Concat(Kept.Values.ExceptBy(file.Services.Select(s => s.Name), s => s.Name));
        var networks = Kept.Values.SelectMany(service => service.Networks).Select(joined => joined.Network);
        var volumes = Kept.Values.SelectMany(service => service.Container.Mounts).Select(mount => mount.Source);
        var mounted = Present.Volumes.IntersectBy(
            volumes, volume => volume.ExternalName.Length > 0 ? volume.ExternalName : volume.Name);
        return new StackSpec
        {
            Name = file.Name, Preview = file.Preview, Defaults = file.Defaults,
            Services = { services.Select(WithoutMissingLinks) },
            Networks = { file.Networks.UnionBy(Present.Networks.IntersectBy(networks, n => n.Name), n => n.Name) },
            Volumes = { file.Volumes.UnionBy(mounted, volume => volume.Name) }, Secrets = { MergeSecrets() },
        }.Clone();
    }

    /// <summary>Leaves out the paths that no chosen service mounts, so that their edits do not arrive.</summary>
    public ProjectOffer? Reduce(ProjectOffer? offer)
    {
        var mounted = Chosen.SelectMany(service => service.Container.Mounts).Select(DataPaths.Of).ToHashSet();
        return offer is null ? null
            : new ProjectOffer { Paths = { offer.Paths.Where(path => path.Sources.Any(mounted.Contains)) } };
    }

    /// <summary>Takes back what the resolution of the merged stack has changed in the kept services.</summary>
    public void Restore(StackSpec resolved)
    {
        for (var i = 0; i < resolved.Services.Count; i++)
            if (Kept.TryGetValue(resolved.Services[i].Name, out var stored))
                resolved.Services[i] = WithoutMissingLinks(stored);
    }

    /// <summary>Returns the services that need a restart, because the apply alone gives them no new replicas. A step
    /// runs only with a new version of its service.</summary>
    public IEnumerable<Service> FindRestarted(StackSpec resolved)
    {
        var steps = resolved.Services.SelectMany(StartSteps.Of).ToHashSet();
        bool IsDue(Service known) => scope.Recreated.Contains(known.Name) || (scope.RestartsEnded
            && !steps.Contains(known.Name) && EndedServices.HasEnded(known, state.ReplicasOf(known.Id).All));
        return from spec in StackDemands.Raise(state, resolved).Services
               let known = state.Services.GetValueOrDefault(ServiceIds.Of(file.Name, spec.Name))
               where known is { Removing: false, Stopped: false } && IsChosen(spec.Name) && IsDue(known)
               where !SpecDifference.ReplacesReplicas(known.Spec, spec, state.FormatLevel)
               select known;
    }

    public IEnumerable<string> DescribeOrphans() =>
        from name in Kept.Keys
        where IsOrphan(name) || scope.Services.Count == 0
        select IsOrphan(name)
            ? $"service {name} is not in the file, and stays; `orc compose up -d --remove-orphans` removes it"
            : $"service {name} stays as it is, because its profile is not active; `orc compose down {name}` removes it";

    /// <summary>Returns the scope in which an apply of the whole file leaves the services of its other profiles alone,
    /// or null if the stack has none of them.</summary>
    public static ScopedApply? BesideProfiles(ClusterState state, StackSpec file, IReadOnlyList<string> inactive) =>
        !PreviewNames.IsPreview(file.Name)
        && inactive.Any(name => state.Services.GetValueOrDefault(ServiceIds.Of(file.Name, name)) is { Removing: false })
            ? new ScopedApply(state, file, new ApplyScope { RemovesOrphans = true }, inactive) : null;

    private bool IsChosen(string name) => Chosen.Exists(service => service.Name == name);

    private bool IsOrphan(string name) => file.Services.All(each => each.Name != name) && !inactive.Contains(name);

    // The file may name a service that was never created, or was removed.
    private ServiceSpec WithoutMissingLinks(ServiceSpec service)
    {
        var spec = service.Clone();
        foreach (var missing in service.DependsOn.Where(needed => !Staying.Contains(needed.Service)))
            spec.DependsOn.Remove(missing);
        foreach (var missing in service.AntiAffinity.Where(name => !Staying.Contains(name)))
            spec.AntiAffinity.Remove(missing);
        return spec;
    }

    private IEnumerable<SecretSpec> MergeSecrets()
    {
        var stored = Present.Secrets.Where(secret => StackMerge.Uses(Kept.Values, secret))
            .ToDictionary(secret => (secret.Kind, secret.Name), AsKept);
        var sent = file.Secrets.Select(secret => StackMerge.Uses(Chosen, secret) ? secret
            : stored.GetValueOrDefault((secret.Kind, secret.Name))
                ?? (StackMerge.Uses(file.Services, secret) ? null : secret));
        return sent.OfType<SecretSpec>().UnionBy(stored.Values, secret => (secret.Kind, secret.Name));
    }

    private static SecretSpec AsKept(SecretSpec secret) => new SecretSpec(secret) { Version = StoredParts.Mark };
}
