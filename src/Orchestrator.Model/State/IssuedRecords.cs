namespace Orchestrator.Model.State;

/// <summary>Finds the record that tells who has made a context file, a join token or a password of the registry. Each
/// context file has its own, by its lineage, because files of one name can have different makers. A shared record
/// stands for the files of a name that have none, such as those of earlier releases.</summary>
public static class IssuedRecords
{
    public static string SharedIdOf(string holder) => $"all-of-{holder}";

    /// <summary>Returns a new record for a join token or a user of the registry. It lasts as long as they do.</summary>
    public static Login Create(LoginKind kind, string name, Login? maker, long nowMs) => new Login
    {
        Id = IdOf(kind, name), Kind = kind, Name = name, CreatedMs = nowMs, ExpiresMs = long.MaxValue, Maker = maker,
        CreatedBy = maker is null ? "" : AccountRecords.NameOf(maker),
    };

    public static Login? FindIssued(this AccountRecords accounts, LoginKind kind, string name) =>
        accounts.Issued.GetValueOrDefault(IdOf(kind, name));

    /// <summary>True for the record of a join token or a user of the registry that is removed or has expired.</summary>
    public static bool IsLeftOver(Login made, AccessRecords access, RegistryRecords registry, long nowMs) =>
        made.Kind switch
        {
            LoginKind.Join => IsOver(access.Tokens.GetValueOrDefault(made.Name)?.ExpiresMs, nowMs),
            LoginKind.Registry => IsOver(registry.Users.GetValueOrDefault(made.Name)?.ExpiresMs, nowMs),
            _ => false,
        };

    /// <summary>True if a token or a context is refused until an owner adopts it.</summary>
    public static bool Rests(this Login made) => made.IsOrphan || made.IsUnconfirmed;

    /// <summary>Returns the shared record of the <c>admin.json</c> files from before the last restore, or null. Their
    /// certificates expire before it does, and later ones do not.</summary>
    public static Login? FindFormerAdminFiles(this AccountRecords accounts) =>
        accounts.Issued.GetValueOrDefault(SharedIdOf(AccessRecords.ServersAdministrator));

    /// <summary>Returns the record of the context with which a session, a token or a Git source was made.</summary>
    public static Login? FindContext(this AccountRecords accounts, Login login) =>
        accounts.FindContext(login.Name, login.Origin, login.OriginExpiresMs);

    /// <summary>A file that is newer than a restored backup gets a record without an id, which nobody can adopt.
    /// </summary>
    public static Login? FindContext(this AccountRecords accounts, string holder, string serial, long expiresMs)
    {
        if (accounts.Issued.IsEmpty)
            return null;
        if (accounts.Issued.TryGetValue(SerialNumbers.LineageOf(serial), out var own))
            return own;
        var former = accounts.FindFormerAdminFiles();
        if (holder == AccessRecords.ServersAdministrator)
            return expiresMs < former?.ExpiresMs ? former : null;
        return accounts.Issued.GetValueOrDefault(SharedIdOf(holder))
            ?? (former is null ? null : new Login { Kind = LoginKind.Context, Name = holder, IsUnconfirmed = true });
    }

    private static string IdOf(LoginKind kind, string name) =>
        AccountRecords.NameOf(new Login { Kind = kind, Name = name });

    private static bool IsOver(long? endMs, long nowMs) => endMs is null || (endMs > 0 && endMs <= nowMs);
}
