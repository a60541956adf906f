using Orchestrator.Model.State;

namespace Orchestrator.Model.Trust;

/// <summary>Applies the three steps that replace the cluster's CA.</summary>
internal static class AuthorityChanges
{
    public static Refusal? Advance(Draft draft, AdvanceAuthority change)
    {
        if (draft.Cluster is not { } cluster)
            return Refuse.NotFound("cluster: there is none yet");
        if (change.FromStep != cluster.AuthorityStep)
            return null;
        if (cluster.Rotation is null && (change.CertificatePem.Length == 0 || change.KeyPem.Length == 0))
            return Refuse.Invalid("the new CA has no certificate or no key");
        var next = cluster.Clone();
        next.AuthorityStep++;
        if (cluster.Rotation is null)
            Prepare(next, change);
        else if (cluster.Rotation.Phase == RotationPhase.RotationPrepared)
            Switch(draft, next, change);
        else
            Finish(next);
        if (next.Rotation is null)
            draft.Accounts = draft.Level >= FormatLevel.Eighth ? EndLogins(draft.Accounts, draft.NowMs)
                : draft.Accounts.WithoutLogins(login => login.Kind == LoginKind.Context);
        draft.Put(next);
        return null;
    }

    public static Refusal? NoteRenewal(Draft draft, Administrator renewed)
    {
        if (draft.Access.Administrators.GetValueOrDefault(renewed.Name)?.Clone() is not { } next)
            return null;
        next.AuthorityStep = renewed.AuthorityStep;
        next.ExpiresMs = Math.Max(next.ExpiresMs, renewed.ExpiresMs);
        draft.Access = draft.Access with { Administrators = draft.Access.Administrators.SetItem(next.Name, next) };
        return null;
    }

    private static void Prepare(Cluster cluster, AdvanceAuthority change)
    {
        cluster.Rotation = new()
        {
            Phase = RotationPhase.RotationPrepared,
            OtherCertificatePem = change.CertificatePem,
            OtherKeyPem = change.KeyPem,
        };
        OutdateBackup(cluster);
    }

    // Each join token contains the digest of the CA that servers show, so all tokens become useless here.
    private static void Switch(Draft draft, Cluster cluster, AdvanceAuthority change)
    {
        var (old, prepared) = (cluster.CaCertificatePem, cluster.Rotation);
        (cluster.CaCertificatePem, cluster.CaKeyPem) = (prepared.OtherCertificatePem, prepared.OtherKeyPem);
        cluster.Rotation = new() { Phase = RotationPhase.RotationSwitched, OtherCertificatePem = old };
        foreach (var token in change.Tokens.Where(t => HasPermanentToken(cluster, t.Joins)))
            AccessChanges.SetToken(cluster, token, draft.NowMs);
        draft.Access = draft.Access with { Tokens = draft.Access.Tokens.Clear() };
    }

    private static void Finish(Cluster cluster)
    {
        cluster.Rotation = null;
        OutdateBackup(cluster);
    }

    // All logins and invitations end, because a thief of the old CA key could have made them. The record of a token
    // stays, so that `orc token rotate` can renew that token.
    private static AccountRecords EndLogins(AccountRecords accounts, long nowMs)
    {
        foreach (var user in accounts.Users.Values.Where(user => user.InvitedUntilMs > nowMs))
            accounts = accounts.With(new User(user) { InvitedUntilMs = nowMs });
        return accounts.WithoutLogins(login => login.Kind is not (LoginKind.Token or LoginKind.Git)).WithMade(
            accounts.Logins.Values.Where(login => login.Kind == LoginKind.Token)
                .Select(token => new Login(token) { HasOldAuthority = true }));
    }

    private static bool HasPermanentToken(Cluster cluster, CredentialKind joins) =>
        (joins == CredentialKind.CredentialServer ? cluster.ServerToken : cluster.AgentToken).Length > 0;

    private static void OutdateBackup(Cluster cluster)
    {
        if (cluster.Backups is { Done: not null } backups)
            backups.HasOldAuthority = true;
    }
}
