using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Policies;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Updates;

namespace Orchestrator.Control.Updates;

/// <summary>Answers <c>orc image update</c>.</summary>
internal sealed class ManualUpdates(ServerParts parts, ImageLookups lookups)
{
    public async Task<UpdateImageResponse> UpdateAsync(
        UpdateImageRequest request, Caller caller, CancellationToken stop)
    {
        var work = await parts.Leader.CurrentAsync(stop);
        var service = Lookup.Service(await parts.Store.ReadAsync(caller, stop), request.Service);
        var (state, nodes) = (parts.Store.State, work.Sessions.Images.Nodes);
        var source = new ImageSource(state, service, nodes, lookups);
        var confinement = new Confinement(caller, state, nodes);
        CheckSource(source);
        confinement.CheckImageOf(service.Spec);
        var digest = Demand(service, await source.FindDigestAsync(TimeSpan.Zero).WaitAsync(stop));
        var answer = new UpdateImageResponse { Service = service.Id, Digest = digest };
        caller.Actor.Call?.Action += $" to {digest}";
        if (digest == service.Spec.Container.ImageDigest)
            return answer;
        CheckRejection(state, service, digest, request.Retry);
        var peers = UpdateGroups.PeersOf(state, service, isAutomatic: false);
        var updates = new List<Operation>();
        foreach (var member in peers.Select(peer => new ImageSource(state, peer, nodes, lookups)).Prepend(source))
        {
            var next = await ReadAsync(state, member, digest, confinement, stop);
            var details = new UpdateImage { AppliedBy = caller.Name, Confined = caller.Actor.Confined };
            updates.Add(next.Update(state, member.Service, details));
        }
        var guarded = new GuardedUpdate(work, state, UpdateGroups.Join(updates));
        var operations = await PrepareAsync(guarded, service, caller, stop);
        answer.Snapshots.Add(operations[0].UpdateImage.Snapshots);
        answer.Together.Add(peers.Select(peer => peer.Id));
        answer.DataSteps.Add(guarded.Steps);
        var change = new Change { RequestId = request.RequestId, Operations = { operations } };
        var result = await parts.Proposals.ProposeAsync(change, caller.Actor, stop);
        answer.Revision = result.Refusal is null ? result.Revision : throw Refusals.Of(result.Refusal);
        return answer;
    }

    private static async Task<NewImage> ReadAsync(
        ClusterState state, ImageSource source, string digest, Confinement confinement, CancellationToken stop)
    {
        var service = source.Service;
        var next = Demand(service, await source.ReadAsync(digest, TimeSpan.Zero).WaitAsync(stop));
        if (next.FindObstacle(state, service) is { } obstacle)
            throw Refusals.Precondition($"service {service.Id}: {obstacle}");
        source.CheckPermits(confinement, next);
        return next;
    }

    private static void CheckSource(ImageSource source)
    {
        var (id, image) = (source.Service.Id, source.Service.Spec.Container.Image);
        if (source.Service.Run is not null)
            throw Refusals.Invalid($"{id} is a run; name its service");
        if (source.IsLocal)
            throw Refusals.Precondition(
                $"service {id}: its image {image} was made on a node; `orc apply` builds it or takes a newer one");
        if (source.IsPinned)
            throw Refusals.Precondition($"service {id}: its file names a digest; change that, and run `orc apply`");
    }

    private static void CheckRejection(ClusterState state, Service service, string digest, bool retries)
    {
        var all = UpdatePlan.ServicesOf(state, service.Stack);
        if (!retries && UpdatePlan.FindRejection(all, service, digest) is { } why)
            throw Refusals.Precondition($"service {service.Id}: the digest {digest} is skipped, because {why}; "
                + $"`orc image update --retry {service.Id}` tries it again");
    }

    private static T Demand<T>(Service service, Found<T> found)
        where T : class => found.Value ?? throw Refusals.Precondition($"service {service.Id}: {found.Problem}");

    private static async Task<List<Operation>> PrepareAsync(
        GuardedUpdate update, Service service, Caller caller, CancellationToken stop)
    {
        try
        {
            return await update.PrepareAsync(stop);
        }
        catch (RpcException e) when (!stop.IsCancellationRequested)
        {
            var log = caller.Rights.Has(Right.Logs, service.Stack) ? update.Failure?.Log ?? [] : [];
            throw Refusals.Precondition(string.Join('\n', log.Prepend($"service {service.Id}: {e.Status.Detail}")));
        }
    }
}
