using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Fills in the platforms on which the services of a stack can run.</summary>
public static class RecordedPlatforms
{
    /// <summary>Records the platforms of a service's image, whose digest the spec has already.</summary>
    public static void Resolve(ClusterState state, string stack, ServiceSpec spec, IEnumerable<string> platforms)
    {
        SpecPlatforms.Clear(spec);
        var known = state.Services.GetValueOrDefault(ServiceIds.Of(stack, spec.Name));
        var isSame = spec.Container.ImageDigest.Length > 0
            && known?.Spec.Container.ImageDigest == spec.Container.ImageDigest;
        // The only node that could tell of a platform may be down now.
        spec.ImagePlatforms.Add(SpecPlatforms.Normalize(platforms.Concat(isSame ? known!.Spec.ImagePlatforms : [])));
        if (isSame && known!.Spec.ImagePlatforms.Count == 0 && RunsElsewhere(state, known, spec))
            spec.ImagePlatforms.Clear();
    }

    /// <summary>Keeps each service on the platforms of the services that must share its node. If no node has such a
    /// platform, the service is not limited, because a wrong image of a sidecar must not stop its owner.</summary>
    public static void Link(ClusterState state, StackSpec stack)
    {
        foreach (var spec in stack.Services)
            spec.PartnerPlatforms.Clear();
        var sidecars = stack.Services.SelectMany(SidecarLinks.OwnersOf, (sidecar, owner) => (sidecar, owner))
            .ToLookup(link => link.owner, link => link.sidecar, StringComparer.Ordinal);
        foreach (var spec in stack.Services.Where(_ => sidecars.Count > 0))
        {
            var group = GroupOf(stack, sidecars, spec);
            var own = SpecPlatforms.OfWorkers.Where(platform => SpecPlatforms.RunsImage(spec, platform)).ToList();
            var common = own.FindAll(platform => group.TrueForAll(each => SpecPlatforms.RunsImage(each, platform)));
            var allowed = state.Nodes.Values.Where(node => NodeRules.Asks(spec, node, state.Cluster));
            if (common.Count < own.Count && SpecPlatforms.Of(allowed).Any(common.Contains))
                spec.PartnerPlatforms.Add(common);
        }
    }

    /// <summary>Returns a warning for each service that has nodes, but none for its image.</summary>
    public static IEnumerable<ChangeFinding> Warnings(ClusterState state, StackSpec stack) =>
        from spec in stack.Services
        where spec.ImagePlatforms.Count > 0
        let allowed = state.Nodes.Values.Where(node => NodeRules.Asks(spec, node, state.Cluster)).ToList()
        where allowed.Count > 0 && !allowed.Exists(node => SpecPlatforms.RunsImage(spec, node))
        select new ChangeFinding(
            FindingKind.Images, spec.Name,
            $"service {spec.Name}: no node can run the image {spec.Container.Image}, which is "
            + SpecPlatforms.Describe(spec.ImagePlatforms),
            $"use an image for {string.Join(" or ", SpecPlatforms.Of(allowed))}, or add a worker that can run it");

    /// <summary>Returns whether two specs differ in nothing but the recorded platforms.</summary>
    internal static bool AreAlike(StackSpec one, StackSpec other) => Without(one).Equals(Without(other));

    private static StackSpec Without(StackSpec stack)
    {
        var bare = stack.Clone();
        foreach (var spec in bare.Services)
            SpecPlatforms.Clear(spec);
        return bare;
    }

    // An earlier release has started the image with an emulator, or as a 32-bit program. That must go on working.
    private static bool RunsElsewhere(ClusterState state, Service known, ServiceSpec spec) =>
        state.ReplicasOf(known.Id).All.Any(replica => replica.SpecRevision == known.SpecRevision && replica.IsServing()
            && state.Nodes.TryGetValue(replica.NodeId, out var node) && !SpecPlatforms.RunsImage(spec, node));

    // A global service also runs on the nodes that its sidecars cannot use, as with constraints.
    private static List<ServiceSpec> GroupOf(StackSpec stack, ILookup<string, ServiceSpec> sidecars, ServiceSpec spec)
    {
        List<ServiceSpec> group = [spec];
        var seen = new HashSet<string>(StringComparer.Ordinal) { spec.Name };
        for (var i = 0; i < group.Count; i++)
        {
            var owners = SidecarLinks.OwnersOf(group[i]).SelectMany(name => stack.Services.Where(s => s.Name == name));
            var followers = group[i].Mode == ServiceMode.Global ? [] : sidecars[group[i].Name];
            group.AddRange([.. owners.Concat(followers).Where(partner => seen.Add(partner.Name))]);
        }
        return group;
    }
}
