using System.Security.Cryptography.X509Certificates;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Access;

/// <summary>
/// Signs certificates for administrators. A context file contains such a certificate and the servers' addresses, and
/// <c>orc</c> connects with it.
/// </summary>
internal sealed class AdminContexts(ReplicatedStore store, AccessProposals proposals, TimeProvider time)
{
    private static readonly TimeSpan s_longest = TimeSpan.FromDays(366);

    public async Task<SignContextResponse> SignAsync(
        SignContextRequest request, Caller caller, CancellationToken cancellation)
    {
        var life = request.LivesMs > 0 && request.LivesMs <= s_longest.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(request.LivesMs)
            : throw Refusals.Invalid(
                $"the context must be valid for more than 0 and at most {s_longest.TotalDays} days");
        var now = time.GetUtcNow();
        var record = new Administrator
        {
            Name = request.Name, ExpiresMs = (now + life).ToUnixTimeMilliseconds(), CreatedBy = caller.Actor.Name,
            AuthorityStep = store.State.Cluster!.AuthorityStep,
        };
        if (request.Renews)
            record.RenewsFromMs = (now + life).ToUnixTimeSeconds() * TimeSpan.MillisecondsPerSecond;
        var state = await proposals.ProposeAsync(new() { PutAdministrator = record }, caller, cancellation);
        RevocationCheck.CheckAgain(caller, state.Access);
        var cluster = state.Cluster!;
        var mark = state.Access.MarkOf(CredentialKind.CredentialAdmin, request.Name);
        var asked = request.CertificateRequest.ToByteArray();
        var authority = CertificateAuthority.Of(cluster, Role.Admin);
        var certificate = authority.Sign(asked, Role.Admin, request.Name, now, mark, life)
            ?? throw Refusals.Invalid(
                "the certificate request is malformed: expected PKCS#10 in DER, signed by its own key");
        await proposals.PutContextAsync(Describe(certificate, record, caller), caller, cancellation);
        return new()
        {
            CertificatePem = certificate,
            CaCertificatePem = authority.TrustedPem,
            Servers = { cluster.Servers.Select(s => s.ApiAddress) },
        };
    }

    private Login Describe(string certificatePem, Administrator person, Caller caller)
    {
        using var certificate = X509Certificate2.CreateFromPem(certificatePem);
        return new Login
        {
            Id = SerialNumbers.LineageOf(certificate.SerialNumber), Kind = LoginKind.Context, Name = person.Name,
            Origin = certificate.SerialNumber, Grants = { Rights.All.Grants }, CreatedMs = proposals.NowMs,
            ExpiresMs = person.ExpiresMs, CreatedBy = caller.Name, Maker = caller.AsMaker(store.State),
        };
    }
}
