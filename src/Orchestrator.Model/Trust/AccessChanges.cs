using Orchestrator.Model.State;

namespace Orchestrator.Model.Trust;

/// <summary>Applies changes of join tokens and administrators, and revocations of certificates.</summary>
internal static class AccessChanges
{
    // Revocations are deleted after this time, because no certificate can be used for longer. A node's certificate is
    // valid for 90 days, and can still be renewed for a year after that.
    private const long KeptMs = 460L * 86_400_000;

    // A revocation has a mark, with which the serial numbers of later certificates begin, so that these stay valid. It
    // consists of the time in milliseconds and the last 22 bits of the state's revision.
    private const int RevisionBits = 22;

    public static Refusal? Apply(Draft draft, ChangeAccess change) =>
        draft.Level < FormatLevel.Second ? Refuse.Conflict(LevelErrors.TooEarly("this command"))
        : AccessRules.Error(change) is { } error ? Refuse.Invalid(error)
        : change.KindCase switch
        {
            ChangeAccess.KindOneofCase.AddToken => AddToken(draft, change.AddToken),
            ChangeAccess.KindOneofCase.RemoveToken => RemoveToken(draft, change.RemoveToken),
            ChangeAccess.KindOneofCase.SetPermanentToken => SetPermanentToken(draft, change.SetPermanentToken),
            ChangeAccess.KindOneofCase.PutAdministrator => PutAdministrator(draft, change.PutAdministrator),
            ChangeAccess.KindOneofCase.Revoke => Revoke(draft, change.Revoke),
            ChangeAccess.KindOneofCase.AdvanceAuthority => AuthorityChanges.Advance(draft, change.AdvanceAuthority),
            ChangeAccess.KindOneofCase.RenewAdministrator =>
                AuthorityChanges.NoteRenewal(draft, change.RenewAdministrator),
            _ => Refuse.Invalid("the change of credentials is of a kind that this server does not know"),
        };

    /// <summary>Revokes the certificates that a holder has now. Certificates that are signed later are valid.</summary>
    public static Refusal? Revoke(Draft draft, CredentialKind kind, string name, bool barred) =>
        Revoke(draft, new Revocation { Kind = kind, Name = name }, barred);

    public static void Shift(Draft draft, Func<long, long> moved)
    {
        if (draft.Access == AccessRecords.None)
            return;
        var access = draft.Access;
        foreach (var (id, token) in access.Tokens)
        {
            var next = token.Clone();
            (next.CreatedMs, next.ExpiresMs) = (moved(next.CreatedMs), moved(next.ExpiresMs));
            draft.Access = draft.Access with { Tokens = draft.Access.Tokens.SetItem(id, next) };
        }
        foreach (var (key, revocation) in access.Revocations)
        {
            var next = revocation.Clone();
            next.RevokedMs = moved(next.RevokedMs);
            draft.Access = draft.Access with { Revocations = draft.Access.Revocations.SetItem(key, next) };
        }
        foreach (var (name, administrator) in access.Administrators)
        {
            // The end stays, because it is a date in a certificate.
            var next = administrator.Clone();
            next.CreatedMs = moved(next.CreatedMs);
            draft.Access = draft.Access with { Administrators = draft.Access.Administrators.SetItem(name, next) };
        }
    }

    public static void SetToken(Cluster cluster, PermanentToken token, long nowMs)
    {
        if (token.Joins == CredentialKind.CredentialServer)
            (cluster.ServerToken, cluster.ServerTokenHash, cluster.ServerTokenMs) = (token.Token, token.Hash, nowMs);
        else
            (cluster.AgentToken, cluster.AgentTokenHash, cluster.AgentTokenMs) = (token.Token, token.Hash, nowMs);
    }

    private static Refusal? Revoke(Draft draft, Revocation asked) =>
        draft.Level < FormatLevel.Seventh && NeedsSeventhLevel(asked)
            ? Refuse.Conflict(LevelErrors.TooEarly("such a serial number")) : Revoke(draft, asked, barred: true);

    private static bool NeedsSeventhLevel(Revocation asked) => asked.UntracedCopies is not null
        || (asked.Kind == CredentialKind.CredentialCertificate && SerialNumbers.IsLong(asked.Name));

    private static Refusal? Revoke(Draft draft, Revocation asked, bool barred)
    {
        var key = AccessRecords.KeyOf(asked.Kind, asked.Name);
        var all = draft.Access.Revocations;
        var kept = all.RemoveRange(all.Where(r => IsObsolete(draft, r.Value)).Select(r => r.Key));
        var known = kept.GetValueOrDefault(key);
        var revocation = new Revocation
        {
            Kind = asked.Kind,
            Name = asked.Name,
            RevokedMs = draft.NowMs,
            Mark = MarkOf(draft),
            Barred = barred || known?.Barred == true,
            UntracedCopies = Join(known?.UntracedCopies, asked.UntracedCopies),
        };
        draft.Access = draft.Access with { Revocations = kept.SetItem(key, revocation) };
        return null;
    }

    // A Git source outlives the context that has added it, and would get its rights back without the revocation.
    private static bool IsObsolete(Draft draft, Revocation revocation) =>
        revocation.RevokedMs < draft.NowMs - KeptMs
        && (draft.Level < FormatLevel.Seventh || !draft.Sources.Values.Any(source =>
            source.Owner is { Kind: LoginKind.Context } owner && draft.Access.FindOfContext(owner) == revocation));

    // A second revocation of a certificate must bring back no copy that the first has ended.
    private static UntracedCopies? Join(UntracedCopies? known, UntracedCopies? asked) =>
        known is null || asked is null ? (known ?? asked)?.Clone()
            : new UntracedCopies(known) { Ranges = { asked.Ranges.Except(known.Ranges) } };

    private static ulong MarkOf(Draft draft) =>
        ((ulong)draft.NowMs << RevisionBits) | (draft.Revision & ((1UL << RevisionBits) - 1));

    private static Refusal? AddToken(Draft draft, IssuedToken token)
    {
        var tokens = draft.Access.Tokens;
        var valid = tokens.RemoveRange(
            tokens.Values.Where(t => t.ExpiresMs > 0 && t.ExpiresMs <= draft.NowMs).Select(t => t.Id));
        if (valid.ContainsKey(token.Id))
            return Refuse.Conflict($"join token {token.Id} exists already");
        if (valid.Count >= AccessRules.TokensMost)
            return Refuse.Exhausted(
                $"the cluster has {AccessRules.TokensMost} join tokens, which is the limit; remove one with "
                + "`orc cluster token rm`");
        var next = token.Clone();
        next.CreatedMs = draft.NowMs;
        draft.Access = draft.Access with { Tokens = valid.Add(next.Id, next) };
        return null;
    }

    private static Refusal? RemoveToken(Draft draft, string id)
    {
        if (!draft.Access.Tokens.ContainsKey(id))
            return Refuse.NotFound($"there is no join token {id}; `orc cluster token ls` lists the tokens");
        draft.Access = draft.Access with { Tokens = draft.Access.Tokens.Remove(id) };
        return null;
    }

    private static Refusal? SetPermanentToken(Draft draft, PermanentToken change)
    {
        if (draft.Cluster is not { } cluster)
            return Refuse.NotFound("cluster: there is none yet");
        var next = cluster.Clone();
        SetToken(next, change, draft.NowMs);
        draft.Put(next);
        return null;
    }

    private static Refusal? PutAdministrator(Draft draft, Administrator put)
    {
        var known = draft.Access.Administrators.GetValueOrDefault(put.Name);
        var all = draft.Access.Administrators;
        if (known is null)
            all = all.RemoveRange(all.Values.Where(a => a.ExpiresMs < draft.NowMs - KeptMs).Select(a => a.Name));
        if (known is null && all.Count >= AccessRules.AdministratorsMost)
            return Refuse.Exhausted(
                $"the cluster has contexts for {AccessRules.AdministratorsMost} administrators, which is the limit");
        var next = put.Clone();
        next.CreatedMs = draft.NowMs;
        next.ExpiresMs = Math.Max(put.ExpiresMs, known?.ExpiresMs ?? 0);
        draft.Access = draft.Access with { Administrators = all.SetItem(next.Name, next) };
        return null;
    }
}
