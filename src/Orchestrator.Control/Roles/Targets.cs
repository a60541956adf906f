using Orchestrator.Control.Calls;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Model.Volumes;
using Orchestrator.Oci;

namespace Orchestrator.Control.Roles;

/// <summary>Finds the stack of the object that a request names. Objects of stacks that the caller cannot see are
/// reported as missing, so that nobody can probe for names.</summary>
internal sealed class Targets(ClusterState state, Caller caller)
{
    private ClusterState Seen => field ??= caller.Rights.Has(Right.View, Rights.Cluster) ? state
        : StateView.Of(state, stack => caller.Rights.Has(Right.View, stack));

    public string Service(string name) => Lookup.Service(Seen, name).Stack;

    public string? Run(StartRunRequest run) => run.Project is { } project ? project.Spec?.Name
        : run.Debug is not null ? Replica(run.Service)
        : run.Service.Length > 0 ? Service(run.Service) : Lookup.RunStack;

    /// <summary>Accepts the name of a service, too.</summary>
    public string Replica(string? name) =>
        Lookup.TryService(Seen, name ?? "")?.Stack ?? Lookup.Replica(Seen, name ?? "").Stack;

    /// <exception cref="Grpc.Core.RpcException">Only the cluster's owner may name a path.</exception>
    public string Volume(string? name)
    {
        if (DataPaths.IsPath(name ?? ""))
            caller.Need(Right.Own, Rights.Cluster);
        return VolumeLookup.Volume(Seen, name ?? "").Stack;
    }

    public string Volumes(string? from, string to) =>
        to.Length == 0 || Volume(to) == Volume(from) ? Volume(from) : Rights.Cluster;

    /// <summary>Only the cluster's owner may give a volume a name that belongs to another stack.</summary>
    public string Rename(string name, string to)
    {
        var names = VolumeRenames.Plan(Seen, VolumeLookup.NameOf(name), to).Select(each => each.Name);
        return names.DefaultIfEmpty(name).Select(Volume).Distinct().ToList() is [var stack]
            && new StackNeeds(state, new StackSpec { Name = stack }).MayName(VolumeLookup.NameOf(to))
            ? stack : Rights.Cluster;
    }

    /// <summary>Returns a stack of the caller that may build these images. Without one, it returns any stack of the
    /// caller, so that the refusal can name the missing permit.</summary>
    public string Images(IEnumerable<string> names)
    {
        var images = names.Select(ImageReference.Complete).ToList();
        if (images.Select(PreviewNames.StackOfImage).FirstOrDefault(stack => stack is not null) is { } preview)
            return preview;
        var users = state.Services.Values.Where(s => !PreviewNames.IsPreview(s.Stack))
            .Where(s => images.Contains(ImageReference.Complete(s.Spec.Container.Image)));
        if (caller.Rights.OwnsCluster)
            return users.FirstOrDefault()?.Stack ?? Rights.Cluster;
        var stacks = users.Select(service => service.Stack).Concat(caller.Rights.Grants.Select(grant => grant.Stack))
            .Concat(state.Accounts.Policies.Keys).Concat(images.Select(ImageScope.GuessStack)).Append(Lookup.RunStack)
            .Where(stack => Names.IsGood(stack) && caller.Rights.Has(Right.Deploy, stack)).Distinct().ToList();
        return stacks.Find(stack => MayBuild(stack, images)) ?? stacks.FirstOrDefault(Rights.Cluster);
    }

    private bool MayBuild(string stack, List<string> images)
    {
        var scope = ImageScope.Create(state, stack, [], ImageReference.Complete);
        return images.TrueForAll(image => scope.NeedToBuild(image) is null);
    }
}
