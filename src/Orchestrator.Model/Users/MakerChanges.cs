using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Changes the records that tell on whom tokens and contexts depend.</summary>
internal static class MakerChanges
{
    /// <summary>An expired context stays while it is a maker, because its holder can still be revoked.</summary>
    public static Refusal? PutIssued(Draft draft, Login issued)
    {
        var accounts = draft.Accounts;
        var needed = accounts.Made.Select(made => made.Maker).Concat(draft.Sources.Values.Select(each => each.Owner))
            .Where(maker => maker?.Kind == LoginKind.Context).Select(maker => accounts.FindContext(maker!)?.Id)
            .Append(accounts.FindFormerAdminFiles()?.Id).ToHashSet();
        var unused = accounts.Issued.Values.Where(old => (old.ExpiresMs < draft.NowMs && !needed.Contains(old.Id))
            || IssuedRecords.IsLeftOver(old, draft.Access, draft.Registry, draft.NowMs));
        // The renewal of a context changes only its end, because the record may have been adopted meanwhile.
        var next = accounts.Issued.GetValueOrDefault(issued.Id) is { Kind: LoginKind.Context } known
            ? new Login(known) { ExpiresMs = Math.Max(known.ExpiresMs, issued.ExpiresMs) } : issued;
        draft.Accounts = accounts with
        {
            Issued = accounts.Issued.RemoveRange(unused.Select(old => old.Id)).SetItem(next.Id, next),
        };
        return null;
    }

    public static Refusal? Set(Draft draft, SetMaker set)
    {
        Hand(draft, made => set.Ids.Contains(made.Id), set.Maker);
        return null;
    }

    public static Refusal? End(Draft draft, Login ended)
    {
        var revoked = new Login { Kind = ended.Kind, Name = ended.Name, IsRevoked = true };
        Hand(draft, made => made.Maker is null ? made.CreatedBy == AccountRecords.NameOf(ended)
            : IsCopyOf(made.Maker, ended), revoked);
        foreach (var source in draft.Sources.Values.Where(source => IsCopyOf(source.Owner, ended)))
            draft.Sources = draft.Sources.SetItem(source.Name, new GitSource(source) { Owner = { IsRevoked = true } });
        return null;
    }

    /// <summary>An expiry is no revocation, so what such a token has made passes to the token's own maker.</summary>
    public static void PassOn(Draft draft, Func<Login, bool> leaves)
    {
        var ids = draft.Accounts.Logins.Values.Where(login => login.Kind == LoginKind.Token && leaves(login))
            .Select(token => token.Id);
        foreach (var id in draft.Level >= FormatLevel.Eighth ? ids.ToList() : [])
            Hand(draft, made => made.Maker is { Kind: LoginKind.Token } maker && maker.Id == id,
                draft.Accounts.Logins[id].Maker);
    }

    /// <summary>The provider tells a person's groups only at a login.</summary>
    public static void NoteGroups(Draft draft, Login session)
    {
        if (draft.Level < FormatLevel.Eighth || session is not { Kind: LoginKind.Oidc, Origin: "" })
            return;
        foreach (var made in draft.Accounts.Made.Where(made => IsCopyOf(made.Maker, session)).Select(m => m.Clone()))
        {
            made.Maker.Groups.Clear();
            made.Maker.Groups.Add(session.Groups);
            draft.Accounts = draft.Accounts.WithMade([made]);
        }
    }

    // A context with a serial number has a revocation of its own, which leaves the other files of its name alone.
    private static bool IsCopyOf(Login? maker, Login person) =>
        maker is not (null or { Kind: LoginKind.Context, Origin: not "" })
        && (maker.Kind, maker.Name) == (person.Kind, person.Name);

    private static void Hand(Draft draft, Func<Login, bool> isMeant, Login? maker) =>
        draft.Accounts = draft.Accounts.WithMade(draft.Accounts.Made.Where(isMeant).Select(made =>
            new Login(made) { Maker = maker?.Clone(), CreatedBy = AccountRecords.NameOf(maker ?? made) }));
}
