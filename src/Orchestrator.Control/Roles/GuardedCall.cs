using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Audit;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;

namespace Orchestrator.Control.Roles;

/// <summary>Applies a row of the table to one call: checks the right, writes the audit record, and masks the
/// answers.</summary>
internal sealed class GuardedCall(
    MethodRow row, ServerCallContext context, ReplicatedStore store, LoginCheck logins, AuditWriter audit)
{
    private readonly AuditRecord _record = audit.Begin(Caller.Of(context), row.Name);
    private Caller _caller = Caller.Of(context);
    private bool _hasStarted;

    public bool HasLogin => _caller.Login is not null;

    public async Task RunAsync(object request, MethodType type, Func<Task> handle)
    {
        var isStream = type != MethodType.Unary;
        using var watch = isStream ? logins.Watch(context.GetHttpContext(), _caller) : null;
        var actor = Admit((IMessage)request);
        _hasStarted = (isStream || row.RecordsFirst) && actor.Call is not null;
        if (_hasStarted)
            await RecordAsync(actor, AuditOutcome.Started);
        // A client with a token learns from the headers that a stream without messages was admitted.
        if (watch is not null && type != MethodType.ClientStreaming)
            await context.SayBegunAsync();
        await HandleAsync(handle, actor, request);
        await RecordAsync(actor, AuditOutcome.Done);
    }

    public T Mask<T>(T answer)
        where T : class => CreateMask().Apply(answer);

    private AnswerMask CreateMask() => new AnswerMask(store.State, _caller.Rights, _caller.Stack);

    private Actor Admit(IMessage request)
    {
        var action = row.Action?.Invoke(request);
        _record.Action = action ?? _record.Action;
        try
        {
            _caller = logins.Renew(_caller);
            if (row.Right is { } right)
                _caller = Restrict(request, right);
        }
        catch (RpcException e)
        {
            audit.Refuse(_record, e.StatusCode == StatusCode.NotFound ? "not found for this user" : e.Status.Detail);
            throw;
        }
        var actor = new Actor(_caller.Actor) { Call = action is not null && audit.IsOn ? _record : null };
        (_caller with { Actor = actor }).AttachTo(context.GetHttpContext());
        return actor;
    }

    // The handler sees only the admitted stack, so a name cannot mean another one when the handler looks it up.
    private Caller Restrict(IMessage request, Right right)
    {
        right = row.RightFor?.Invoke(request) ?? right;
        var (rights, stack) = (_caller.Rights, _record.Stack = FindStack(request, right));
        if (!rights.HasAnywhere(right) && stack == Rights.Cluster)
            throw _caller.Lacks(right);
        var needed = RehearsalRights.Needed(store.State, right, stack);
        if (!row.IsList)
            _caller.Need(needed.Right, needed.Stack);
        var reachesAll = rights.OwnsCluster || (stack == Rights.Cluster && rights.Has(right, stack));
        return _caller with
        {
            Stack = stack,
            Reaches = reachesAll ? null : other => row.IsList ? Has(rights, right, other) : other == stack,
        };
    }

    private bool Has(Rights rights, Right right, string stack) =>
        RehearsalRights.Needed(store.State, right, stack) is var needed && rights.Has(needed.Right, needed.Stack);

    private string FindStack(IMessage request, Right right)
    {
        try
        {
            return row.StackOf?.Invoke(request, new(store.State, _caller)) ?? Rights.Cluster;
        }
        catch (RpcException) when (_caller.Rights.OwnsCluster || !_caller.Rights.HasAnywhere(right))
        {
            // The owner may name objects that have no record yet, such as the volume for a restore.
            return Rights.Cluster;
        }
    }

    private async Task HandleAsync(Func<Task> handle, Actor actor, object request)
    {
        var wasPending = actor.Call is not null;
        try
        {
            await handle();
        }
        catch (RpcException e)
        {
            var names = new ForeignNames(store.State, _caller.Rights)
            {
                Typed = e.StatusCode == StatusCode.NotFound ? $"{request}" : "",
            };
            var detail = CreateMask().ApplyToError(row.IsPublic || e.StatusCode == StatusCode.PermissionDenied
                ? e.Status.Detail : names.Hide(e.Status.Detail));
            if (IsRefusal(e.StatusCode) && !(wasPending && actor.Call is null))
                audit.Refuse(_record, detail);
            else if (_hasStarted && !context.CancellationToken.IsCancellationRequested)
                audit.Fail(_record, e.StatusCode);
            throw detail == e.Status.Detail ? e : new RpcException(new Status(e.StatusCode, detail), e.Trailers);
        }
    }

    private bool IsRefusal(StatusCode status) => status is StatusCode.PermissionDenied or StatusCode.Unauthenticated
        || (status == StatusCode.ResourceExhausted && row.IsPublic);

    private async Task RecordAsync(Actor actor, AuditOutcome outcome)
    {
        if (actor.Call is not null)
            await audit.WriteAsync(new(_record) { Outcome = outcome });
        actor.Call = null;
    }
}
