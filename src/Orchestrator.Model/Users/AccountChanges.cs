using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Changes of users, groups, sessions and tokens.</summary>
internal sealed class AccountChanges(Draft draft)
{
    private AccountRecords Known => draft.Accounts;

    public Refusal? Apply(ChangeAccounts change) => change.KindCase switch
    {
        ChangeAccounts.KindOneofCase.AddUser => Add(change.AddUser),
        ChangeAccounts.KindOneofCase.ResetUser => Edit(change.ResetUser.Name, user => Reset(user, change.ResetUser)),
        ChangeAccounts.KindOneofCase.SetUserRoles =>
            Edit(change.SetUserRoles.Name, user => SetRoles(user, change.SetUserRoles.Grants)),
        ChangeAccounts.KindOneofCase.RemoveUser =>
            Edit(change.RemoveUser, user => Keep(WithoutSessions(user) with { Users = Known.Users.Remove(user.Name) })),
        ChangeAccounts.KindOneofCase.UseCode => Edit(change.UseCode.User, user => Use(user, change.UseCode)),
        ChangeAccounts.KindOneofCase.SetGroupRoles => SetGroup(change.SetGroupRoles),
        ChangeAccounts.KindOneofCase.SetOidc => SetProvider(change.SetOidc),
        ChangeAccounts.KindOneofCase.AddLogin => Add(change.AddLogin),
        ChangeAccounts.KindOneofCase.RemoveLogin => RemoveLogin(change.RemoveLogin),
        ChangeAccounts.KindOneofCase.UseToken when draft.Level >= FormatLevel.Fourth => NoteUse(change.UseToken),
        ChangeAccounts.KindOneofCase.UpdatePolicy => PolicyChanges.Update(draft, change.UpdatePolicy),
        _ when draft.Level >= FormatLevel.Eighth => ApplyToOrigins(change),
        _ => Refuse.Invalid("the change of users is empty"),
    };

    private Refusal? ApplyToOrigins(ChangeAccounts change) => change.KindCase switch
    {
        ChangeAccounts.KindOneofCase.PutIssued => MakerChanges.PutIssued(draft, change.PutIssued),
        ChangeAccounts.KindOneofCase.SetMaker => MakerChanges.Set(draft, change.SetMaker),
        ChangeAccounts.KindOneofCase.EndMaker => MakerChanges.End(draft, change.EndMaker),
        ChangeAccounts.KindOneofCase.ConfirmAccess => RestoredAccess.Confirm(draft, change.ConfirmAccess),
        ChangeAccounts.KindOneofCase.WithdrawPermits => WithdrawnPermits.Apply(draft, change.WithdrawPermits),
        _ => Refuse.Invalid("the change of users is empty"),
    };

    private Refusal? Add(User user) => Known.Users.ContainsKey(user.Name)
        ? Refuse.Conflict($"user {user.Name} exists; `orc user reset` makes a new invitation")
        : Check(AccountRules.NameError(user.Name), user.Grants, Known.Users.Count)
            ?? Keep(Known.With(new(user) { CreatedMs = draft.NowMs }));

    private Refusal? Edit(string name, Func<User, Refusal?> edit) => Known.Users.TryGetValue(name, out var user)
        ? edit(user.Clone()) : Refuse.NotFound($"there is no user '{name}'; `orc user ls` lists them");

    private Refusal? Reset(User user, User invited)
    {
        (user.Credentials, user.InvitedUntilMs) = (invited.Credentials, invited.InvitedUntilMs);
        return Keep(WithoutSessions(user).With(user));
    }

    private Refusal? SetRoles(User user, IReadOnlyList<Grant> grants)
    {
        user.Grants.Clear();
        user.Grants.AddRange(grants);
        return Check(null, grants, 0) ?? Keep(Known.With(user));
    }

    private Refusal? Use(User user, UseCode use)
    {
        if (user.Credentials is not { } kept || kept.InvitationHash != use.InvitationHash
            || kept.PasswordHash != use.PasswordHash || use.Step <= kept.UsedStep)
            return Refuse.Forbidden("this code was already used; wait for the next one");
        kept.UsedStep = use.Step;
        if (use.NewPasswordHash.Length == 0)
            return Keep(Known.With(user));
        (kept.PasswordHash, user.InvitedUntilMs) = (use.NewPasswordHash, 0);
        return Keep(WithoutSessions(user).With(user));
    }

    private Refusal? SetGroup(Grantee group)
    {
        if (group.Grants.Count > 0)
            return Check(AccountRules.GroupError(group.Name), group.Grants, Known.Groups.Count)
                ?? Keep(Known with { Groups = Known.Groups.SetItem(group.Name, group) });
        return Known.Groups.ContainsKey(group.Name) ? Keep(Known with { Groups = Known.Groups.Remove(group.Name) })
            : Refuse.NotFound($"there is no group '{group.Name}'; `orc user ls` lists them");
    }

    // The groups of another provider mean other people.
    private Refusal? SetProvider(OidcProvider provider)
    {
        var rest = Known.WithoutLogins(login => login.Kind == LoginKind.Oidc && provider.Issuer != Known.Oidc?.Issuer);
        return Keep(rest with { Oidc = provider.Issuer.Length > 0 ? provider : null });
    }

    private Refusal? Add(Login login)
    {
        // Expired tokens stay for a while, so that their users learn why they fail.
        bool IsOld(Login old) =>
            old.ExpiresMs + (old.Kind == LoginKind.Token ? AccountRules.TokenMs : AccountRules.DayMs) < draft.NowMs;
        MakerChanges.PassOn(draft, IsOld);
        MakerChanges.NoteGroups(draft, login);
        Keep(Known.WithoutLogins(IsOld));
        if (Known.Logins.ContainsKey(login.Id))
            return Refuse.Conflict("another login has this id; try again");
        return (login.Kind == LoginKind.Token ? CheckToken(login) : EndOldestSessions(login))
            ?? Keep(Known with { Logins = Known.Logins.Add(login.Id, login) });
    }

    private Refusal? CheckToken(Login token)
    {
        var tokens = Known.Logins.Values.Where(login => login.Kind == LoginKind.Token).ToList();
        return tokens.Count(other => other.CreatedBy == token.CreatedBy) >= AccountRules.TokensOfCreator
            ? Refuse.Exhausted($"{token.CreatedBy} has made {AccountRules.TokensOfCreator} tokens; remove some")
            : Check(AccountRules.NameError(token.Name), token.Grants, tokens.Count);
    }

    private Refusal? EndOldestSessions(Login session)
    {
        var oldest = Known.Logins.Values.Where(login => (login.Kind, login.Name) == (session.Kind, session.Name))
            .OrderByDescending(login => (login.Id == session.Origin, login.CreatedMs))
            .Skip(AccountRules.SessionsOfUser - 1).ToList();
        Keep(Known.WithoutLogins(oldest.Contains));
        return Check(null, [], Known.Logins.Values.Count(login => login.Kind == session.Kind));
    }

    private Refusal? NoteUse(string id) => Known.Logins.TryGetValue(id, out var token)
        ? Keep(Known with { Logins = Known.Logins.SetItem(id, new Login(token) { UsedMs = draft.NowMs }) }) : null;

    private Refusal? RemoveLogin(string id)
    {
        MakerChanges.PassOn(draft, old => old.Id == id && (old.ExpiresMs <= draft.NowMs || old.HasOldAuthority));
        return Known.Logins.ContainsKey(id) ? Keep(Known with { Logins = Known.Logins.Remove(id) })
            : Refuse.NotFound($"there is no token or session '{id}'");
    }

    private AccountRecords WithoutSessions(User user) =>
        Known.WithoutLogins(login => login.Kind == LoginKind.Password && login.Name == user.Name);

    private Refusal? Check(string? nameError, IReadOnlyList<Grant> grants, int count) =>
        (nameError ?? AccountRules.GrantsError(grants, draft.Level)) is { } error ? Refuse.Invalid(error)
        : count >= AccountRules.RecordsMost ? Refuse.Exhausted($"the cluster has {count} of these; remove some") : null;

    private Refusal? Keep(AccountRecords accounts)
    {
        draft.Accounts = accounts;
        return null;
    }
}
