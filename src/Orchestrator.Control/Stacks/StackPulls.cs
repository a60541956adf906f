using Orchestrator.Control.Calls;
using Orchestrator.Control.Images;
using Orchestrator.Control.Policies;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Stacks;

/// <summary>Answers <c>orc compose pull</c>. Nodes fetch the layers only when a replica needs them.</summary>
internal sealed class StackPulls(ReplicatedStore store, Proposals proposals, ImageResolver images)
{
    public async Task<PullImagesResponse> PullAsync(PullImagesRequest request, Caller caller, CancellationToken stop)
    {
        if (request.Spec is not { Services.Count: <= SpecRules.ServicesMax } spec)
            throw Refusals.Invalid($"pull: expected a spec with up to {SpecRules.ServicesMax} services");
        await store.ReadBarrierAsync(stop);
        var (state, services) = (store.State, spec.Services.Select(OnlyImageOf).ToList());
        var confinement = new Confinement(caller, state, images.Nodes());
        services.ForEach(confinement.CheckImageOf);
        var asked = services.FindAll(service => !request.OnlyMissing
            || (images.FindMadeStamp(service) == 0 && PulledImages.FindPresent(state, spec.Name, service) is null));
        var found = asked.Zip(await images.PullAsync(asked, state, stop)).ToList();
        if (!request.OnlyMissing && state.Stacks.ContainsKey(spec.Name))
            await RecordAsync(spec.Name, found, caller, stop);
        return new PullImagesResponse { Services = { found.Select(each => Describe(each.First, each.Second)) } };
    }

    private async Task RecordAsync(
        string stack, List<(ServiceSpec Service, ImageAnswer Answer)> found, Caller caller, CancellationToken stop)
    {
        var pulled =
            from each in found.Where(each => each.Answer.Error is null).DistinctBy(each => each.Service.Container.Image)
            let image = each.Service.Container.Image
            select new PulledTag
            {
                Image = image, Digest = each.Answer.Digest, MadeStamp = images.FindMadeStamp(each.Service),
                Earlier = { PulledImages.DigestsOf(store.State, stack, image) },
            };
        var note = new NotePulled { Stack = stack, Images = { pulled } };
        await proposals.CommitAsync(caller.Actor, stop, new Operation { NotePulled = note });
    }

    private static ServiceSpec OnlyImageOf(ServiceSpec sent) => new ServiceSpec
    {
        Name = sent.Name, Platform = sent.Platform,
        Container = new ContainerSpec { Image = sent.Container?.Image ?? "" },
    };

    private static ServicePull Describe(ServiceSpec service, ImageAnswer answer) => new ServicePull
    {
        Service = service.Name, Image = service.Container.Image, Digest = answer.Digest, Problem = answer.Error ?? "",
    };
}
