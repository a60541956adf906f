using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Follows the changes of what a stack should run, so that an apply can be refused if somebody was faster.
/// Autoscaling and automatic updates do not count, because an apply keeps their results.</summary>
public static class StackEdits
{
    private const string Applied = "applied it", Reverted = "rolled it back";

    /// <summary>Returns the last change. A stack of format level 3 or lower has only its applies.</summary>
    public static StackEdit Of(ClusterState state, Stack stack) =>
        Of(stack, state.Histories.GetValueOrDefault(stack.Name));

    /// <summary>Returns what people have done to the services of a stack after a revision, apart from applies.
    /// </summary>
    public static IEnumerable<StackEdit> OfPeople(Stack stack, ulong revision) =>
        new[] { stack.LastEdit, stack.LastRestart }.OfType<StackEdit>()
            .Where(edit => edit.Revision > revision && edit is { User: not "", Action: not (Applied or Reverted) });

    /// <summary>Returns the revision for a plan or an export, which is 0 for a new stack.</summary>
    public static ulong RevisionOf(ClusterState state, string stack) =>
        state.Stacks.GetValueOrDefault(stack) is { } known ? Of(state, known).Revision : 0;

    /// <summary>Refuses an apply whose stack has changed since the expected revision.</summary>
    public static Refusal? Check(ClusterState state, string stack, ulong expected) =>
        Check(stack, state.Stacks.GetValueOrDefault(stack), state.Histories.GetValueOrDefault(stack), expected);

    /// <summary>Refuses an apply that would run other images than its plan has shown.</summary>
    /// <param name="expected">The digests of the plan, by service.</param>
    public static Refusal? CheckImages(ClusterState state, StackSpec spec, IDictionary<string, string> expected) => (
        from service in spec.Services
        let digest = service.Container.ImageDigest
        where expected.TryGetValue(service.Name, out var planned) && planned != digest
        where state.Services.GetValueOrDefault(ServiceIds.Of(spec.Name, service.Name))?.Spec.Container.ImageDigest
            != digest
        select Refuse.Conflict($"service {service.Name}: the tag {service.Container.Image} has moved to {digest} since "
            + "the plan; look at the plan again")).FirstOrDefault();

    internal static Refusal? Check(Draft draft, PutStack put) =>
        draft.Level >= FormatLevel.Fourth && put is { HasExpectedEdit: true, Spec.Name: var name }
            ? Check(name, draft.Stack(name), draft.Histories.GetValueOrDefault(name), put.ExpectedEdit) : null;

    /// <summary>Records an operation that has just been applied.</summary>
    internal static void Note(Draft draft, Actor? actor, Operation operation)
    {
        var isPerson = actor?.Kind == ActorKind.ActorPerson;
        if (isPerson && operation.SteerRollout is { Verb: RolloutVerb.RolloutRestart } restart)
            NoteRestart(draft, restart.ServiceId, NameOf(actor!));
        if (draft.Level < FormatLevel.Fourth || Describe(draft, operation, isPerson) is not var (name, action)
            || draft.Stack(name) is not { } stack)
            return;
        var user = operation.PutStack?.AppliedBy ?? (isPerson ? NameOf(actor!) : "");
        var edit = new StackEdit { Revision = draft.Revision, User = user, Action = action, AtMs = draft.NowMs };
        // An apply has just made this record, so no earlier state shares it.
        var record = operation.PutStack is null ? stack.Clone() : stack;
        record.LastEdit = edit;
        draft.Amend(record);
    }

    // A restart changes no setting, so it must not make the edit of a colleague outdated.
    private static void NoteRestart(Draft draft, string serviceId, string user)
    {
        if (draft.Level < FormatLevel.Eighth || OfService(draft, "restarted", serviceId) is not var (name, action)
            || draft.Stack(name) is not { } stack)
            return;
        var edit = new StackEdit { Revision = draft.Revision, User = user, Action = action, AtMs = draft.NowMs };
        draft.Amend(new Stack(stack) { LastRestart = edit });
    }

    private static string NameOf(Actor actor) => actor.Login.Length > 0 ? actor.Name : $"context:{actor.Name}";

    private static (string, string)? Describe(Draft draft, Operation change, bool isPerson) => change switch
    {
        { PutStack: { } put } => (put.Spec.Name, put.Reverts ? Reverted : Applied),
        { SwitchStack: { } turn } => (turn.Name, $"{(turn.Stopped ? "stopped" : "started")} {ObjectOf(turn)}"),
        { ScaleService: { } scale } when isPerson => OfService(draft, "scaled", scale.ServiceId),
        { RemoveService: { } remove } when isPerson => OfService(draft, "removed", remove.ServiceId),
        { SteerRollout: { Verb: RolloutVerb.RolloutUndo } undo } => OfService(draft, "rolled back", undo.ServiceId),
        { SetRollout: { RollsBack: true } set } => OfService(draft, "rolled back", set.ServiceId),
        { UpdateImage: { IsAutomatic: false } update } => OfService(draft, "updated the image of", update.ServiceId),
        _ => null,
    };

    private static string ObjectOf(SwitchStack turn) => turn.Services switch
    {
        [] => "it",
        [var only] => $"service {only}",
        _ => "some of its services",
    };

    // A run is a service, too, but no part of its stack's file.
    private static (string, string)? OfService(Draft draft, string verb, string id) =>
        draft.Service(id) is { Run: null } service ? (service.Stack, $"{verb} service {service.Name}") : null;

    private static StackEdit Of(Stack stack, StackHistory? history)
    {
        var revision = stack.RevisionBeforeUpdates > 0 ? stack.RevisionBeforeUpdates : stack.Revision;
        return stack.LastEdit ?? new StackEdit
        {
            Revision = revision, Action = Applied, AtMs = stack.UpdatedMs,
            User = history?.Applies.LastOrDefault(apply => apply.Revision == revision)?.User ?? "",
        };
    }

    private static Refusal? Check(string name, Stack? stack, StackHistory? history, ulong expected)
    {
        if (stack is null)
            return expected == 0 ? null : Refuse.Conflict($"stack {name} does not exist now; look at the plan again");
        var edit = Of(stack, history);
        if (expected >= edit.Revision && expected <= Math.Max(edit.Revision, stack.Revision))
            return null;
        var nobody = stack.LastEdit is null ? "somebody" : "the cluster";
        var user = edit.User.Length > 0 ? edit.User : nobody;
        return Refuse.Conflict(expected == 0
            ? $"stack {name} exists already, and {user} has {edit.Action}; choose another name, or plan again"
            : FormattableString.Invariant($"stack {name} is at revision {edit.Revision}, not {expected}, because ")
                + $"{user} has {edit.Action}; look at the plan again");
    }
}
