using Orchestrator.Model.Alerts;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;

namespace Orchestrator.Model.Changes;

/// <summary>The operations for users, the audit trail, alerts, the HTTP API and the data key.</summary>
internal static class AdministrationChanges
{
    public static bool Handles(Operation operation) => operation.KindCase
        is >= Operation.KindOneofCase.ChangeAccounts and <= Operation.KindOneofCase.ChangeAlerts;

    public static Refusal? Apply(Draft draft, Operation operation) => operation switch
    {
        _ when draft.Level < FormatLevel.Third => Refuse.Invalid(LevelErrors.TooEarly("this command")),
        { ChangeAccounts: { } change } => new AccountChanges(draft).Apply(change),
        { ChangeAlerts: { } change } => AlertChanges.Apply(draft, change),
        { AppendAudit: { } audit } => Append(draft, audit.Records),
        _ when draft.Cluster is null => Refuse.NotFound("cluster: there is none yet"),
        { SetWeb: { } listener } => SetWeb(draft, listener),
        { SwitchDataKey: { } change } => DataKeyChanges.Switch(draft, change),
        _ => DataKeyChanges.Reseal(draft, operation.ResealSecrets),
    };

    /// <summary>Refuses the change of a caller whose login was revoked while the call was under way.</summary>
    public static Refusal? CheckLogin(Draft draft, Change change) =>
        change is { Term: 0, Actor.Login: { Length: > 0 } id }
        && draft.Accounts.Logins.GetValueOrDefault(id) is null or { IsOrphan: true } or { HasOldAuthority: true }
            ? Refuse.Forbidden("the token was revoked") : null;

    /// <summary>The record has only the kind of a refusal, because releases may word its message differently.</summary>
    public static void Record(Draft draft, Change change, Refusal? refusal)
    {
        if (draft.Level < FormatLevel.Third || change.Actor?.Call is not { } call)
            return;
        var outcome = refusal is null ? call.Outcome
            : refusal.Kind == RefusalKind.Forbidden ? AuditOutcome.Refused : AuditOutcome.Failed;
        Append(draft, [new(call) { Outcome = outcome, Reason = refusal?.Kind.ToString() ?? "" }]);
    }

    private static Refusal? Append(Draft draft, IEnumerable<AuditRecord> records)
    {
        draft.Audit = records.Aggregate(draft.Audit, (trail, record) => trail.Add(record));
        return null;
    }

    private static Refusal? SetWeb(Draft draft, WebListener listener)
    {
        draft.Put(new Cluster(draft.Cluster) { Web = listener.Port > 0 ? listener : null });
        return null;
    }
}
