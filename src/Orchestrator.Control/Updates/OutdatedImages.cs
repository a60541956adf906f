using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;
using Orchestrator.Model.Updates;

namespace Orchestrator.Control.Updates;

/// <summary>Answers <c>orc image outdated</c>.</summary>
internal sealed class OutdatedImages(ServerParts parts, ImageLookups lookups)
{
    private const string Late = "the registry has not answered yet; run the command again";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15);

    public async Task<ListOutdatedResponse> ListAsync(
        ListOutdatedRequest request, Caller caller, CancellationToken stop)
    {
        var work = await parts.Leader.CurrentAsync(stop);
        var seen = await parts.Store.ReadAsync(caller, stop);
        if (request.Stack.Length > 0 && !seen.Stacks.ContainsKey(request.Stack))
            throw Refusals.NotFound($"stack {request.Stack}: there is no such stack; `orc stack ls` lists them");
        var (state, nodes) = (parts.Store.State, work.Sessions.Images.Nodes);
        var images = await Task.WhenAll(seen.Services.Values
            .Where(service => service is { Removing: false, Run: null })
            .Where(service =>
                request.Stack.Length == 0 ? !PreviewNames.IsPreview(service.Stack) : service.Stack == request.Stack)
            .Select(service => DescribeAsync(state, new ImageSource(state, service, nodes, lookups), work, stop)));
        return new ListOutdatedResponse { Images = { images } };
    }

    private async Task<ServiceImage> DescribeAsync(
        ClusterState state, ImageSource source, LeaderWork work, CancellationToken stop)
    {
        var (service, container) = (source.Service, source.Service.Spec.Container);
        var image = new ServiceImage
        {
            Service = service.Id, Image = container.Image, Digest = container.ImageDigest,
            Status = source.IsPinned ? ImageStatus.Pinned : ImageStatus.Unknown,
            Snapshots = { UpdateRecords.Recent(service, parts.Proposals.NowMs).LastOrDefault()?.Snapshots ?? [] },
        };
        if (source.IsLocal)
            return new ServiceImage(image) { Status = ImageStatus.Local };
        if (!source.HasTag)
            return image;
        if (source.FindMissingPermit() is { } denied)
            return new ServiceImage(image) { Problem = denied };
        var (digest, tags) = (source.FindDigestAsync(lookups.Pause), source.FindNewerTagsAsync());
        await Task.WhenAll(digest, tags).WaitAsync(s_patience, parts.Time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var newer = tags.IsCompleted ? await tags : new Found<IReadOnlyList<string>>(null, Late);
        image.NewerTags.Add(newer.Value ?? []);
        var found = digest.IsCompleted ? await digest : new Found<string>(null, Late);
        if (found.Value is null)
            return new ServiceImage(image) { Problem = found.Problem };
        image.Problem = newer.Problem.Length > 0 ? $"newer tags are not known: {newer.Problem}" : "";
        image.NewDigest = found.Value == container.ImageDigest ? "" : found.Value;
        return source.IsPinned ? image : AddPlan(image, state, service, work);
    }

    private ServiceImage AddPlan(ServiceImage image, ClusterState state, Service service, LeaderWork work)
    {
        if (image.NewDigest.Length == 0)
            return new ServiceImage(image) { Status = ImageStatus.Current };
        var plan = work.Get<UpdateLoop>().FindObstacle(service, image.NewDigest) is { } obstacle
            ? new UpdatePlan($"is not updated, because {obstacle}")
            : UpdatePlan.Of(state, service, image.NewDigest, parts.Proposals.NowMs, lookups.PauseMs);
        return new ServiceImage(image) { Status = ImageStatus.Outdated, Plan = plan.Text, UpdateMs = plan.AtMs };
    }
}
