using System.Security.Cryptography;
using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Transport;

/// <summary>
/// Renews the certificate of this process after 50 to 80 % of its life. The exact time is random, so that nodes do not
/// all renew at once.
/// </summary>
public sealed class CertificateRenewal(Identity identity, CallInvoker servers, TimeProvider time)
{
    // The certificate is checked every minute, and not once at a planned time, because the machine's clock may be
    // changed at any time.
    private static readonly TimeSpan s_pause = TimeSpan.FromMinutes(1);
    private readonly double _share = 0.5 + 0.3 * Random.Shared.NextDouble();

    /// <summary>
    /// Runs until it is cancelled. <paramref name="report"/> gets null for each renewal, and the error for each
    /// failure.
    /// </summary>
    public async Task RunAsync(Action<Exception?> report, CancellationToken cancellation)
    {
        while (true)
        {
            var (certificate, now) = (identity.Current.Certificate, time.GetUtcNow());
            // An expired certificate cannot be renewed by this call. Servers refuse all calls of an agent with such a
            // certificate, and `Readmission` then gets a new one.
            var hasRunOut = certificate.NotAfter.ToUniversalTime() <= now.UtcDateTime;
            if (!hasRunOut && CertificateLife.IsDue(certificate, _share, now))
                report(await TryRenewAsync(cancellation));
            await Task.Delay(s_pause, time, cancellation);
        }
    }

    private async Task<Exception?> TryRenewAsync(CancellationToken cancellation)
    {
        try
        {
            await RenewAsync(cancellation);
            return null;
        }
        catch (Exception e) when (e is RpcException or IOException or CryptographicException && !cancellation.IsCancellationRequested)
        {
            return e;
        }
    }

    public async Task RenewAsync(CancellationToken cancellation)
    {
        var pending = new PendingCredentials();
        var answer = await new Membership.MembershipClient(servers).RenewAsync(
            new RenewRequest { CertificateRequest = Google.Protobuf.ByteString.CopyFrom(pending.Request) }, cancellationToken: cancellation);
        var trusted = answer.CaCertificatePem.Length > 0 ? answer.CaCertificatePem : identity.Current.AuthorityPem;
        identity.Replace(pending.Complete(answer.CertificatePem, trusted));
    }
}
