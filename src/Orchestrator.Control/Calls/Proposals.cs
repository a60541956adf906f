using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Metrics;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Oci;

namespace Orchestrator.Control.Calls;

/// <summary>
/// Proposes changes to the replicated state. It first adds to each change the time and the rules that all servers must
/// use when they apply it. So servers of different releases compute the same state.
/// </summary>
internal sealed class Proposals(ReplicatedStore store, TimeProvider time, ControlMetrics metrics, ILogger logger)
{
    /// <summary>The clock from which each change gets its time.</summary>
    public LeaderClock Clock { get; } = new(time, () => store.State.Cluster?.ClockShiftMs ?? 0);

    public long NowMs => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public ChangeGate Gate { get; } = new ChangeGate(store);

    /// <summary>Proposes a change like <see cref="ReplicatedStore.ProposeAsync"/>. Its findings may stop it.
    /// </summary>
    /// <param name="change">The change.</param>
    /// <param name="actor">The author of the change.</param>
    /// <param name="cancellation">Stops waiting. The change may still be applied.</param>
    public async Task<ChangeResult> ProposeAsync(Change change, Actor actor, CancellationToken cancellation) =>
        (await PassAsync(change, actor, Consent.None, cancellation)).Result;

    /// <summary>Proposes a change for an author who can accept its findings, and who reads its warnings.</summary>
    public async Task<PassedChange> PassAsync(
        Change change, Actor actor, Consent consent, CancellationToken cancellation)
    {
        change.Actor = actor.Call is null ? actor : new(actor) { Call = AuditTrail.Shorten(actor.Call) };
        change.RequestId = IdOf(change.RequestId, actor);
        Clock.Stamp(change);
        change.DistantNetworks = true;
        var grants = FindKeptPermits(change);
        change.Operations.Add(grants.Select(
            grant => new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = grant } }));
        var passed = change.Operations.Any(GatedOperations.IsGated)
            ? await Gate.PassAsync(change, consent, () => SendAfterGateAsync(change, actor, cancellation), cancellation)
            : new PassedChange(await SendAsync(change, actor, cancellation), []);
        return passed with { Warnings = [.. passed.Warnings, .. grants.Select(KeptPermits.Describe)] };
    }

    /// <summary>Returns the id under which the state knows a request. Each user has ids of their own, so that nobody
    /// gets or takes the answer to another one's request.</summary>
    public static string IdOf(string requestId, Actor actor) => actor.Login.Length > 0 && requestId.Length > 0
        ? Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes($"{actor.Login} {requestId}"))) : requestId;

    /// <summary>Applies operations together, and returns the revision.</summary>
    /// <exception cref="Grpc.Core.RpcException">The change is refused.</exception>
    public async Task<ulong> CommitAsync(
        Actor actor, CancellationToken cancellation, params IEnumerable<Operation> operations)
    {
        var result = await ProposeAsync(new Change { Operations = { operations } }, actor, cancellation);
        return result.Refusal is null ? result.Revision : throw Refusals.Of(result.Refusal);
    }

    public Task<ulong> CommitAsync(Caller caller, CancellationToken cancellation, params ChangeAccounts[] changes) =>
        CommitAsync(caller.Actor, cancellation, changes.Select(c => new Operation { ChangeAccounts = c }));

    /// <summary>Returns the state that operations would lead to, and proposes nothing.</summary>
    /// <exception cref="Grpc.Core.RpcException">The change would be refused.</exception>
    public ClusterState Simulate(ClusterState state, params IEnumerable<Operation> operations)
    {
        var change = new Change { NowMs = NowMs, Operations = { operations } };
        var (after, result) = state.Apply(change, state.Revision + 1, state.Term);
        return result.Refusal is null ? after : throw Refusals.Of(result.Refusal);
    }

    private IReadOnlyList<UpdatePolicyRequest> FindKeptPermits(Change change)
    {
        var state = store.State;
        if (state.Stacks.IsEmpty || !change.Operations.Any(KeptPermits.MayConcernOthers))
            return [];
        var (after, result) = state.Apply(change, state.Revision + 1, state.Term);
        return result.Refusal is null ? new KeptPermits(state, after, ImageReference.Complete).Find(change.Operations)
            : [];
    }

    // The gate may have waited for a node, and has added to the audit record.
    private Task<ChangeResult> SendAfterGateAsync(Change change, Actor actor, CancellationToken cancellation)
    {
        Clock.Stamp(change);
        if (change.Actor.Call is { } call)
            change.Actor.Call = AuditTrail.Shorten(call);
        return SendAsync(change, actor, cancellation);
    }

    private async Task<ChangeResult> SendAsync(Change change, Actor actor, CancellationToken cancellation)
    {
        if (actor.DryRun is not null)
            return await RefuseOrEndAsync(change, cancellation);
        var started = Stopwatch.GetTimestamp();
        var result = await store.ProposeAsync(change, cancellation);
        metrics.Committed(Stopwatch.GetElapsedTime(started), result.Refusal is not null);
        Log(change, result);
        // The audit record is stored now, and further changes of the same call must not repeat it.
        actor.Call = null;
        return result;
    }

    private async Task<ChangeResult> RefuseOrEndAsync(Change change, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        return FindRefusal(change) ?? throw new DryRunEndedException();
    }

    private ChangeResult? FindRefusal(Change change)
    {
        var state = store.State;
        var result = state.Apply(change, state.Revision + 1, Math.Max(state.Term, store.Term)).Result;
        return result.Refusal is null ? null : result;
    }

    public Task<ChangeResult> ProposeAsync(
        Operation operation, string requestId, Actor actor, CancellationToken cancellation) =>
        ProposeAsync(new Change { RequestId = requestId, Operations = { operation } }, actor, cancellation);

    /// <summary>
    /// Agents and the leader change the state all the time, so only the changes of people are logged.
    /// </summary>
    private void Log(Change change, ChangeResult result)
    {
        if (change.Actor.Kind != ActorKind.ActorPerson || !logger.IsEnabled(LogLevel.Information))
            return;
        var (actor, text) = (change.Actor.Text(), ChangeText.Of(change));
        if (result.Refusal is { } refusal)
            logger.LogInformation("{Actor}: {Change}: refused: {Reason}", actor, text, refusal.Message);
        else
            logger.LogInformation("{Actor}: {Change} (revision {Revision})", actor, text, result.Revision);
    }
}
