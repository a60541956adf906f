using Orchestrator.Model.State;

namespace Orchestrator.Model.Trust;

/// <summary>Decides what ends with a certificate, and says that in words.</summary>
/// <param name="certificate">Null if the caller has only the serial number.</param>
public sealed class CertificateRevocation(ClusterState state, string serial, HeldCertificate? certificate, long nowMs)
{
    // A context is extended to its whole life when less than half of that is left.
    private const long LifeMs = 90L * 86_400_000, HalfLifeMs = LifeMs / 2;

    // A renewal may be under way during the revocation.
    private const long RenewalMs = 60_000;

    public Revocation Record => field ??= new Revocation
    {
        Kind = CredentialKind.CredentialCertificate, Name = serial, UntracedCopies = FindUntracedCopies(),
    };

    public string Note => EndsAllCopies ? "its earlier and renewed copies are revoked, too" : "";

    private bool HasRotatedAuthority => state.Cluster?.AuthorityStep > 0;

    private bool EndsAllCopies => SerialNumbers.IsTraced(serial)
        || (certificate is not null && !(certificate.IsContextOfServer && HasRotatedAuthority));

    private string RevokeHolder => certificate switch
    {
        null => "`orc cluster revoke admin NAME`",
        { IsContextOfServer: true } => "`orc cluster revoke admin admin --force`",
        { Kind: CredentialKind.CredentialAdmin } => $"`orc cluster revoke admin {certificate.Holder}`",
        { Kind: CredentialKind.CredentialAgent } => $"`orc cluster revoke node {certificate.Holder}`",
        _ => $"`orc cluster revoke server {certificate.Holder}`",
    };

    /// <summary>True if this revocation ends another certificate, which is valid so far.</summary>
    public bool Ends(HeldCertificate other) => (AccessRecords.None with
    {
        Revocations = AccessRecords.None.Revocations.Add(AccessRecords.KeyOf(Record.Kind, serial), Record),
    }).Find(other.Kind, other.Holder, other.Serial, other.ExpiresMs) is not null;

    public IEnumerable<string> Warnings()
    {
        if (!EndsAllCopies)
            yield return $"{DescribeRemainingCopies()}; {RevokeHolder} ends all certificates of its holder";
        if (Record.UntracedCopies is { Kind: CredentialKind.CredentialAdmin } copies)
            yield return "a release before 0.7.0 has made this context, so its copies are known only by their dates; "
                + $"another context of {copies.Holder} from such a release may have ended, too";
        if (certificate is { IsContextOfServer: true } && EndsAllCopies)
            yield return $"each other admin.json of the servers still works; {RevokeHolder} ends all of them";
        if (certificate is { Kind: CredentialKind.CredentialAgent })
            yield return $"the machine can join again with a join token; {RevokeHolder} prevents that";
        if (certificate is { Kind: CredentialKind.CredentialServer })
            yield return $"the server is still a member, and has the key of the CA; {RevokeHolder} removes it";
    }

    private string DescribeRemainingCopies() => certificate is null
        ? "copies that a release before 0.7.0 has renewed still work, unless you revoke the certificate by its file"
        : "copies that a release before 0.7.0 has refreshed for a new CA still work";

    private UntracedCopies? FindUntracedCopies()
    {
        if (SerialNumbers.IsTraced(serial) || certificate is not { IsContextOfServer: false } held
            || state.Access.FindOfHolder(held.Kind, held.Holder, serial) is not null)
            return null;
        // All certificates of a machine come from one.
        List<ExpiryRange> ranges = held.Kind != CredentialKind.CredentialAdmin ? [Range(0, long.MaxValue)]
            : state.Access.Administrators.GetValueOrDefault(held.Holder) is { } person
                ? [.. RangesOfContext(person, held.ExpiresMs)] : [];
        return ranges.Count == 0 ? null : new() { Kind = held.Kind, Holder = held.Holder, Ranges = { ranges } };
    }

    // A new context stops the renewals of a person's earlier ones. So its first end separates its copies from theirs.
    private IEnumerable<ExpiryRange> RangesOfContext(Administrator person, long endMs)
    {
        var isNewest = person.RenewsFromMs > 0 && endMs >= person.RenewsFromMs;
        var lastMs = isNewest ? nowMs + LifeMs + RenewalMs
            : person.RenewsFromMs > 0 ? person.RenewsFromMs - 1 : person.CreatedMs + LifeMs;
        var renewalsEndAfterMs = isNewest ? person.RenewsFromMs : (state.Cluster?.CreatedMs ?? 0) + HalfLifeMs + LifeMs;
        var mayBeRenewal = endMs > renewalsEndAfterMs && endMs <= lastMs;
        var firstMs = !mayBeRenewal ? endMs + HalfLifeMs : isNewest ? person.RenewsFromMs : 0;
        if (firstMs <= Math.Min(lastMs, person.ExpiresMs))
            yield return Range(firstMs, lastMs);
        // A copy that is refreshed for a new CA keeps its end.
        if (HasRotatedAuthority)
            yield return Range(endMs, endMs);
    }

    private static ExpiryRange Range(long firstMs, long lastMs) => new() { FirstMs = firstMs, LastMs = lastMs };
}
