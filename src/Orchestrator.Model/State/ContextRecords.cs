namespace Orchestrator.Model.State;

/// <summary>Finds the record of a context file. Each file has its own, because files of one name can have different
/// makers. A shared record stands for the files of a name that have none, such as those of earlier releases.</summary>
public static class ContextRecords
{
    public static string SharedIdOf(string holder) => $"all-of-{holder}";

    /// <summary>True if a token or a context is refused until an owner adopts it.</summary>
    public static bool Rests(this Login made) => made.IsOrphan || made.IsUnconfirmed;

    /// <summary>Returns the shared record of the <c>admin.json</c> files from before the last restore, or null. Their
    /// certificates expire before it does, and later ones do not.</summary>
    public static Login? FindFormerAdminFiles(this AccountRecords accounts) =>
        accounts.Contexts.GetValueOrDefault(SharedIdOf(AccessRecords.ServersAdministrator));

    /// <summary>Returns the record of the context with which a session, a token or a Git source was made.</summary>
    public static Login? FindContext(this AccountRecords accounts, Login login) =>
        accounts.FindContext(login.Name, login.Origin, login.OriginExpiresMs);

    /// <summary>A file that is newer than a restored backup gets a record without an id, which nobody can adopt.
    /// </summary>
    public static Login? FindContext(this AccountRecords accounts, string holder, string serial, long expiresMs)
    {
        if (accounts.Contexts.IsEmpty)
            return null;
        if (accounts.Contexts.TryGetValue(SerialNumbers.LineageOf(serial), out var own))
            return own;
        var former = accounts.FindFormerAdminFiles();
        if (holder == AccessRecords.ServersAdministrator)
            return expiresMs < former?.ExpiresMs ? former : null;
        return accounts.Contexts.GetValueOrDefault(SharedIdOf(holder))
            ?? (former is null ? null : new Login { Kind = LoginKind.Context, Name = holder, IsUnconfirmed = true });
    }
}
