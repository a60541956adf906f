using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;

namespace Orchestrator.Control.Users;

/// <summary>Lists the access that rests, and lets an owner adopt it.</summary>
internal sealed class Adoptions(ReplicatedStore store, Proposals proposals)
{
    public async Task<RestingList> ListAsync(Nothing _, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        return new RestingList { Resting = { ManagedBy(caller, new RestingRecords(store.State, proposals.NowMs)) } };
    }

    public async Task<RestingList> AdoptAsync(AdoptAccessRequest request, Caller caller, CancellationToken cancellation)
    {
        if (request.All == request.Names.Count > 0)
            throw Refusals.Invalid("expected either names or all");
        if (caller is { Login.Kind: LoginKind.Token, Rights.OwnsCluster: false })
            throw Refusals.Precondition("the token of a stack cannot adopt tokens, because it cannot make any");
        await store.ReadBarrierAsync(cancellation);
        var (state, records) = (store.State, new RestingRecords(store.State, proposals.NowMs));
        var resting = ManagedBy(caller, records);
        var chosen = request.All ? resting : [.. request.Names.Select(name => Find(resting, name)).Distinct()];
        caller.Actor.Call?.Action = $"adopt {string.Join(", ", chosen.Select(c => c.Name).DefaultIfEmpty("nothing"))}";
        if (chosen.Count > 0)
            await proposals.CommitAsync(caller, cancellation, [.. records.Adopt(chosen, caller.AsMaker(state))]);
        return new RestingList { Resting = { chosen } };
    }

    private static List<RestingAccess> ManagedBy(Caller caller, RestingRecords records) =>
    [
        .. records.All.Where(each => caller.Rights.OwnsCluster
            || (each.Name.StartsWith("token:", StringComparison.Ordinal)
                && each.Grants.All(grant => caller.Rights.Has(Right.Own, grant.Stack)))),
    ];

    // The name is not repeated, because people may give the token itself.
    private static RestingAccess Find(List<RestingAccess> resting, string name) => resting.Find(each => each.Id == name)
        ?? resting.FindAll(each => each.Name == name || each.Name.Split(':', 2)[1] == name) switch
        {
            [var only] => only,
            [] => throw Refusals.NotFound("nothing with this id or name rests; `orc token adopt` lists what does"),
            var all => throw Refusals.Precondition(
                $"several have this name; write the id of one: {string.Join(", ", all.Select(each => each.Id))}"),
        };
}
