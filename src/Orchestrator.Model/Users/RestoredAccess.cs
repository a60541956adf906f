using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>No backup knows the revocations that came after it. So all access of a restored cluster rests until an
/// owner confirms it, and sessions and join tokens end.</summary>
public static class RestoredAccess
{
    /// <param name="nowMs">The time of the restore.</param>
    /// <param name="laterFilesEndMs">The earliest end of an <c>admin.json</c> that a server writes from now on.</param>
    /// <param name="ownSerial">The serial number in the <c>admin.json</c> that the server's machine still has, or null.
    /// A server replaces a revoked file, so that one goes on working.</param>
    public static ClusterState Suspend(ClusterState state, long nowMs, long laterFilesEndMs, string? ownSerial)
    {
        var (snapshot, accounts) = (state.ToSnapshot(), state.Accounts);
        var former = new Login
        {
            Id = IssuedRecords.SharedIdOf(AccessRecords.ServersAdministrator), Kind = LoginKind.Context,
            Name = AccessRecords.ServersAdministrator, Grants = { Rights.All.Grants }, CreatedMs = nowMs,
            ExpiresMs = laterFilesEndMs,
        };
        var unrecorded = state.Registry.Users.Keys.Where(name => accounts.FindIssued(LoginKind.Registry, name) is null)
            .Select(name => IssuedRecords.Create(LoginKind.Registry, name, maker: null, nowMs));
        var all = accounts.Made.Concat(unrecorded).Append(former).ToList();
        accounts = accounts.WithoutLogins(login => login.Kind != LoginKind.Token)
            .WithMade(all.Select(made => new Login(made) { IsUnconfirmed = true }))
            .WithMade(ownSerial is null ? [] : [new Login(former) { Id = SerialNumbers.LineageOf(ownSerial) }]);
        snapshot.Accounts = accounts.ToSnapshot()!.Clone();
        foreach (var user in snapshot.Accounts.Users)
            user.IsUnconfirmed = true;
        foreach (var group in snapshot.Accounts.Groups)
            group.IsUnconfirmed = true;
        snapshot.IssuedTokens.Clear();
        return ClusterState.FromSnapshot(snapshot);
    }

    internal static Refusal? Confirm(Draft draft, ConfirmAccess confirm)
    {
        var accounts = draft.Accounts.WithMade(draft.Accounts.Made.Where(made => confirm.Ids.Contains(made.Id))
            .Select(made => new Login(made) { IsUnconfirmed = false }));
        foreach (var user in accounts.Users.Values.Where(user => confirm.Users.Contains(user.Name)))
            accounts = accounts.With(new User(user) { IsUnconfirmed = false });
        var groups = accounts.Groups.Values.Where(group => confirm.Groups.Contains(group.Name))
            .Select(group => KeyValuePair.Create(group.Name, new Grantee(group) { IsUnconfirmed = false }));
        draft.Accounts = accounts with { Groups = accounts.Groups.SetItems(groups) };
        return null;
    }
}
