using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Finds the needs that an apply leaves as they are. They were accepted before, so they need no permit, unless
/// a changed service would gain something through them.</summary>
/// <param name="lackingIn">Returns the needs of a spec that no permit covers.</param>
public sealed class StandingNeeds(ClusterState state, StackSpec spec, Func<StackSpec, IEnumerable<Need>> lackingIn)
{
    private StackSpec Present => field ??= PresentStacks.WithVersions(state, spec.Name);

    private HashSet<Need> Accepted => field ??= [.. lackingIn(Present)];

    private List<ServiceSpec> Changed => field ??= [.. spec.Services.Where(service => !IsUnchanged(service))];

    private ServiceReach Reach => field ??= new ServiceReach(Present, spec, Changed, NeedsOf);

    /// <summary>Returns the needs for which a resolved spec must be refused.</summary>
    public IReadOnlyList<Need> FindOpen()
    {
        var open = lackingIn(spec).ToList();
        if (open.Count == 0 || Accepted.Count == 0)
            return open;
        open = [.. open.Except(lackingIn(KeptDeclarations()).SelectMany(WithCertificate).Where(Accepted.Contains))];
        foreach (var service in spec.Services.Where(IsUnchanged))
        {
            var own = NeedsOf(service).Where(Accepted.Contains).Intersect(open).ToList();
            open.RemoveAll(own.Contains);
            if (own.Count > 0 && Reach.Find(service) is { } way)
                open.AddRange(own.Select(need => need with { Field = $"{need.Field}, because {way}," }));
        }
        return open;
    }

    /// <summary>Returns the needs that are certain before digests and versions show which services change.</summary>
    public IReadOnlyList<Need> FindNew()
    {
        var retagged = spec.Services.Where(service => KnownOf(service) is { } known
            && known.Spec.Container.Image != service.Container?.Image).SelectMany(NeedsOf).ToHashSet();
        return [.. lackingIn(spec).Where(need => retagged.Contains(need) || !Accepted.Contains(need))];
    }

    /// <summary>Returns the names of the services that keep their needs.</summary>
    public HashSet<string> FindUntouched() =>
        [.. spec.Services.Where(each => IsUnchanged(each) && Reach.Find(each) is null).Select(each => each.Name)];

    /// <summary>Returns the names of the services whose specs stay as they are.</summary>
    public HashSet<string> FindUnchanged() => [.. spec.Services.Where(HasSameSpec).Select(each => each.Name)];

    // Without its services, a declaration does not show that only routes use it.
    private static Need[] WithCertificate(Need need) =>
        need.Kind == "secret" ? [need, need with { Kind = Permits.Certificate }] : [need];

    private IEnumerable<Need> NeedsOf(ServiceSpec service) =>
        lackingIn(new StackSpec { Name = spec.Name, Services = { service } });

    private Service? KnownOf(ServiceSpec service) =>
        state.Services.GetValueOrDefault(ServiceIds.Of(spec.Name, service.Name));

    private bool IsUnchanged(ServiceSpec service) => HasSameSpec(service) && !WouldStartAgain(KnownOf(service)!);

    // A new release of the cluster may fill in other defaults, which no deployer has asked for.
    private bool HasSameSpec(ServiceSpec service) => KnownOf(service) is { Removing: false, Run: null } known
        && SpecPlatforms.Without(known.Spec.WithoutDemands().WithoutDefaults())
            .Equals(SpecPlatforms.Without(Autoscaler.Keep(known.Spec, service).WithoutDefaults()));

    // A withdrawn permit starts no more containers of a service that a deployer has applied.
    private static bool WouldStartAgain(Service known) => known.Rollout?.Confined == true
        && (known.Stopped || known.Spec.DependsOn.Any(dependency => dependency.Restart));

    // Secrets and networks are also needs of each service that uses them. The options of a volume need not be.
    private StackSpec KeptDeclarations()
    {
        var mounted = Changed.SelectMany(service => service.Container.Mounts).Select(mount => mount.Source);
        return new StackSpec
        {
            Name = spec.Name, Secrets = { spec.Secrets }, Networks = { spec.Networks.Intersect(Present.Networks) },
            Volumes = { spec.Volumes.Intersect(Present.Volumes).ExceptBy(mounted, volume => volume.Name) },
        };
    }
}
