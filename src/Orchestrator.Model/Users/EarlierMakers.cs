using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Earlier releases have recorded only the name of who made a context, and at first also a token. This finds
/// these makers when the cluster reaches format level 8.</summary>
internal static class EarlierMakers
{
    public static void RecordAll(Draft draft)
    {
        var accounts = draft.Accounts;
        var tokens = accounts.Made.Where(each => each.Maker is null && each.CreatedBy != AccountRecords.NameOf(each))
            .Select(token => new Login(token) { Maker = Find(accounts, token.CreatedBy, token.CreatedMs) });
        var contexts = draft.Access.Administrators.Values.Select(person => Of(draft, person));
        draft.Accounts = accounts.WithMade([.. tokens, .. contexts]);
        OrphanMarks.Update(draft);
    }

    // The record of an administrator names a user and another context in the same way.
    private static Login Of(Draft draft, Administrator person)
    {
        var isOfContext = person.CreatedBy == AccessRecords.ServersAdministrator
            || (draft.Access.Administrators.ContainsKey(person.CreatedBy)
                && !draft.Accounts.Users.ContainsKey(person.CreatedBy));
        var maker = isOfContext ? $"context:{person.CreatedBy}" : person.CreatedBy;
        return new Login
        {
            Id = IssuedRecords.SharedIdOf(person.Name), Kind = LoginKind.Context, Name = person.Name,
            Grants = { Rights.All.Grants }, CreatedMs = person.CreatedMs, ExpiresMs = person.ExpiresMs,
            CreatedBy = maker, Maker = Find(draft.Accounts, maker, person.CreatedMs),
        };
    }

    // The groups of a person of the provider are unknown, so only a revocation by name ends such a maker.
    private static Login? Find(AccountRecords accounts, string name, long madeMs) => name.Split(':', 2) switch
    {
        ["context", var person] =>
            new Login { Kind = LoginKind.Context, Name = person, CreatedMs = madeMs, Grants = { Rights.All.Grants } },
        ["token", var token] => new Login { Name = token, Id = FindToken(accounts, token, madeMs)?.Id ?? "" },
        [[_, ..] person] => accounts.Users.GetValueOrDefault(person) is { } user && user.CreatedMs <= madeMs
            ? new Login { Kind = LoginKind.Password, Name = person, CreatedMs = user.CreatedMs }
            : new Login { Kind = LoginKind.Password, Name = person, IsRevoked = true },
        _ => null,
    };

    private static Login? FindToken(AccountRecords accounts, string name, long madeMs) => accounts.Made
        .Where(each => each.Kind == LoginKind.Token && each.Name == name && each.CreatedMs <= madeMs)
        .MaxBy(each => (new Rights(each.Grants).OwnsCluster, each.CreatedMs));
}
