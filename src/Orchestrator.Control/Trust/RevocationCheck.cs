using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Control.Trust;

/// <summary>
/// Finds out whether a certificate was revoked, according to this server's copy of the cluster's state.
/// </summary>
internal sealed class RevocationCheck(Identity identity)
{
    /// <summary>
    /// The store of the cluster's state. It is null until the store is open, because the store needs TLS options that
    /// use this class.
    /// </summary>
    public ReplicatedStore? Store { get; set; }

    /// <summary>Returns the revocation of the caller's certificate, or null if the certificate is valid.</summary>
    public Revocation? Find(Caller caller) =>
        caller.Role is null && !caller.IsFormerNode ? null : Find(Describe(caller));

    /// <summary>Returns the reason why the caller's context rests, or null.</summary>
    public string? FindRest(Caller caller) =>
        caller.Role != Role.Admin || Store is null ? null : FindRest(Store.State.Accounts, Describe(caller));

    public static string? FindRest(AccountRecords accounts, HeldCertificate held) =>
        accounts.FindContext(held.Holder, held.Serial, held.ExpiresMs) is not { } context || !context.Rests() ? null
        : held.IsContextOfServer ? "this context is older than the restore of the cluster; copy the new context file "
            + $"from a server, where it is usually {AdminContext.DefaultPath}"
        : RestingRecords.Explain(context) + $"; root on a server is an owner, by {AdminContext.DefaultPath}";

    /// <summary>
    /// Returns a phrase for an error message if the certificate of a peer was revoked or its CA was replaced.
    /// Returns null otherwise.
    /// </summary>
    public string? RefusalOf(X509Certificate2? peer) =>
        peer is null || CertificateSubject.Of(peer) is not { } subject ? null
        : !identity.Current.Trusted.HasIssuerOf(peer) ? $"a certificate of {subject} from the cluster's former CA"
        : IsRevoked(subject.Role, subject.Id, peer) ? $"a revoked certificate of {subject}" : null;

    public bool IsRevoked(Role role, string id, X509Certificate2 certificate) =>
        Find(Describe(role, id, certificate)) is not null;

    public static HeldCertificate Describe(Caller caller) =>
        new(KindOf(caller.Role ?? Role.Agent), caller.Id, caller.Serial, caller.Until.ToUnixTimeMilliseconds());

    public static HeldCertificate Describe(Role role, string id, X509Certificate2 certificate) => new(
        KindOf(role), id, certificate.SerialNumber, new DateTimeOffset(certificate.NotAfter).ToUnixTimeMilliseconds());

    public static Revocation? Find(AccessRecords access, HeldCertificate held) =>
        access.Find(held.Kind, held.Holder, held.Serial, held.ExpiresMs);

    public static CredentialKind KindOf(Role role) => role switch
    {
        Role.Admin => CredentialKind.CredentialAdmin,
        Role.Agent => CredentialKind.CredentialAgent,
        _ => CredentialKind.CredentialServer,
    };

    /// <summary>
    /// Refuses a caller whose certificate was revoked after the call had begun. Otherwise the caller could get a new
    /// certificate or token, which would stay valid.
    /// </summary>
    /// <param name="caller">The caller that asks for a certificate or a token.</param>
    /// <param name="access">The newest records of revocations.</param>
    /// <exception cref="RpcException">The certificate was revoked.</exception>
    public static void CheckAgain(Caller caller, AccessRecords access)
    {
        if (Find(access, Describe(caller)) is { } revocation)
            throw new RpcException(new Status(StatusCode.Unauthenticated, RevocationWords.Of(caller, revocation)));
    }

    private Revocation? Find(HeldCertificate held) => Store is null ? null : Find(Store.State.Access, held);
}
