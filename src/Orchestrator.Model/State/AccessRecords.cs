using System.Collections.Immutable;
using System.Globalization;

namespace Orchestrator.Model.State;

/// <summary>
/// The join tokens (except for the permanent ones), the administrators with their own context files, and the revoked
/// certificates.
/// </summary>
public sealed record AccessRecords
{
    /// <summary>The name in the certificates of the context files that servers write for themselves.</summary>
    public const string ServersAdministrator = "admin";

    internal static AccessRecords None { get; } = new();

    /// <summary>The join tokens by id. The two permanent tokens are in the record of the cluster instead.</summary>
    public ImmutableSortedDictionary<string, IssuedToken> Tokens { get; init; } = ClusterState.ById<IssuedToken>();

    /// <summary>The administrators by name.</summary>
    public ImmutableSortedDictionary<string, Administrator> Administrators { get; init; } =
        ClusterState.ById<Administrator>();

    /// <summary>The revocations by the key that <see cref="KeyOf"/> returns.</summary>
    public ImmutableSortedDictionary<string, Revocation> Revocations { get; init; } = ClusterState.ById<Revocation>();

    /// <summary>Returns the revocation that makes a certificate invalid, or null if it is valid.</summary>
    /// <param name="kind">The role of the certificate's holder.</param>
    /// <param name="holder">The holder's id.</param>
    /// <param name="serial">The certificate's serial number in hexadecimal digits.</param>
    /// <param name="expiresMs">The end of the certificate, or 0 if it is unknown.</param>
    public Revocation? Find(CredentialKind kind, string holder, string serial, long expiresMs = 0) =>
        Revocations.IsEmpty ? null
            : Revocations.GetValueOrDefault(KeyOf(CredentialKind.CredentialCertificate, serial))
                ?? FindOfHolder(kind, holder, serial) ?? FindOfUntraced(kind, holder, serial, expiresMs);

    /// <summary>Returns the revocation of the context with which a session, a token or a Git source was made.</summary>
    public Revocation? FindOfContext(Login login) =>
        Find(CredentialKind.CredentialAdmin, login.Name, login.Origin, login.OriginExpiresMs);

    /// <summary>Returns the revocation that has ended this certificate by the name of its holder.</summary>
    public Revocation? FindOfHolder(CredentialKind kind, string holder, string serial) =>
        Revocations.GetValueOrDefault(KeyOf(kind, holder)) is { } found && !SerialNumbers.HasMark(serial, found.Mark)
            ? found : null;

    /// <summary>
    /// Returns the number with which the lineages of a holder's new certificates must begin, so that an earlier
    /// revocation does not apply to them. Returns 0 if the holder's certificates were never revoked.
    /// </summary>
    public ulong MarkOf(CredentialKind kind, string holder) =>
        Revocations.GetValueOrDefault(KeyOf(kind, holder))?.Mark ?? 0;

    /// <summary>True if an administrator has revoked the holder's certificates at or after this time.</summary>
    public bool IsRevokedSince(CredentialKind kind, string name, long timeMs) =>
        Revocations.GetValueOrDefault(KeyOf(kind, name)) is { Barred: true } found && found.RevokedMs >= timeMs;

    /// <summary>
    /// Returns a serial number in the form that the records use. Users may copy it from programs that write colons or
    /// leave out the zeros at the beginning.
    /// </summary>
    public static string Normal(string serial) =>
        serial.Replace(":", "", StringComparison.Ordinal).ToUpperInvariant().TrimStart('0')
            .PadLeft(SerialNumbers.LineageDigits, '0');

    internal static string KeyOf(CredentialKind kind, string name) => string.Create(
        CultureInfo.InvariantCulture,
        $"{(int)kind}/{(kind == CredentialKind.CredentialCertificate ? SerialNumbers.LineageOf(name) : name)}");

    internal void WriteTo(StateSnapshot snapshot)
    {
        snapshot.IssuedTokens.AddRange(Tokens.Values);
        snapshot.Administrators.AddRange(Administrators.Values);
        snapshot.Revocations.AddRange(Revocations.Values);
    }

    internal static AccessRecords From(StateSnapshot snapshot) => new()
    {
        Tokens = All(snapshot.IssuedTokens, t => t.Id),
        Administrators = All(snapshot.Administrators, a => a.Name),
        Revocations = All(snapshot.Revocations, r => KeyOf(r.Kind, r.Name)),
    };

    private Revocation? FindOfUntraced(CredentialKind kind, string holder, string serial, long expiresMs) =>
        SerialNumbers.IsTraced(serial) ? null : Revocations.Values.FirstOrDefault(revocation =>
            revocation.UntracedCopies is { } copies && (copies.Kind, copies.Holder) == (kind, holder)
            && copies.Ranges.Any(range => expiresMs == 0 || (range.FirstMs <= expiresMs && expiresMs <= range.LastMs)));

    private static ImmutableSortedDictionary<string, T> All<T>(IEnumerable<T> records, Func<T, string> key)
        where T : class, Google.Protobuf.IDeepCloneable<T> =>
        ClusterState.ById<T>().AddRange(records.Select(r => KeyValuePair.Create(key(r), r.Clone())));
}
