using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Marks the tokens and contexts whose makers lack their rights, and so all that these have made in turn. The
/// marks follow each change, so a role that returns wakes them again.</summary>
internal static class OrphanMarks
{
    // An expiry does not count, so makers are judged at a time before each one.
    private const long BeforeEachExpiryMs = 0;

    public static void Follow(Draft draft, Change change)
    {
        if (draft.Level >= FormatLevel.Eighth && change.Operations.Any(MayChangeMakers))
            Update(draft);
    }

    public static void Update(Draft draft)
    {
        var marked = draft.Accounts.Made.Where(made => made.IsOrphan).ToList();
        var accounts = draft.Accounts.WithMade(marked.Select(made => new Login(made) { IsOrphan = false }));
        while (accounts.Made.Where(made => IsNewOrphan(made, accounts, draft.Access)).ToList() is [_, ..] found)
            accounts = accounts.WithMade(found.Select(made => new Login(made) { IsOrphan = true }));
        draft.Accounts = accounts;
    }

    private static bool MayChangeMakers(Operation operation) => operation
        is { ChangeAccounts: { HasUseToken: false, UseCode: null, UpdatePolicy: null } }
        or { ChangeAccess.Revoke: not null } or { EndStackName: not null };

    private static bool IsNewOrphan(Login made, AccountRecords accounts, AccessRecords access) =>
        made is { IsOrphan: false, Maker: { } maker }
        && !new Maker(maker, accounts, access, BeforeEachExpiryMs).Rights
            .Includes(made.Kind == LoginKind.Token ? new Rights(made.Grants) : Rights.All);
}
