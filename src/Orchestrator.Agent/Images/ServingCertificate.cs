using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Transport;
using Orchestrator.Units;

namespace Orchestrator.Agent.Images;

/// <summary>Gets the certificate with which this node serves images, and renews it. The key stays the same, because
/// other nodes identify this node by its public key.</summary>
internal sealed class ServingCertificate(
    RegistryNodeOptions options, ClusterRegistry.ClusterRegistryClient servers, ILogger logger)
{
    private const double ShareOfLife = 0.6;

    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1), s_patience = TimeSpan.FromSeconds(15);

    // Do not log failures until the pause between attempts exceeds s_quiet. A new node is not in the cluster at first,
    // so its first requests fail.
    private static readonly TimeSpan s_quiet = TimeSpan.FromSeconds(5);
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromMilliseconds(400), s_period);

    private string CertificatePath => Path.Combine(options.CredentialDirectory, "certificate.pem");

    private string KeyPath => Path.Combine(options.CredentialDirectory, "key.pem");

    /// <summary>Runs until it is cancelled. The first certificate is always new, because the addresses of the node may
    /// have changed.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var pause = TimeSpan.Zero;
        for (var isDue = true; ; isDue = isDue || IsDue())
        {
            try
            {
                if (isDue)
                    await RenewAsync(stop);
                (isDue, pause) = (false, s_period);
            }
            catch (Exception e) when (e is RpcException or IOException or CryptographicException or TimeLimitException)
            {
                stop.ThrowIfCancellationRequested();
                pause = Pauses.Next(pause);
                if (pause > s_quiet)
                    logger.LogWarning(
                        "the certificate of this node's registry cannot be renewed; trying again: {Message}",
                        e is RpcException rpc ? rpc.Status.Detail : e.Message);
            }
            await Task.Delay(pause, options.Time, stop);
        }
    }

    /// <exception cref="RpcException">No server signed the certificate.</exception>
    public async Task RenewAsync(CancellationToken cancellation)
    {
        options.PrepareCredentials();
        using var key = LoadKey();
        var request = new CertificateRequest("CN=orchestrator images", key, HashAlgorithmName.SHA256);
        using var limit = new TimeLimit(s_patience, options.Time, cancellation);
        var signed = await limit.RunAsync("the call", token => servers.SignRegistryCertificateAsync(
            new() { SigningRequest = ByteString.CopyFrom(request.CreateSigningRequest()) },
            cancellationToken: token).ResponseAsync);
        Write(CertificatePath, signed.Certificate);
    }

    private bool IsDue()
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPemFile(CertificatePath, KeyPath);
            return CertificateLife.IsDue(certificate, ShareOfLife, options.Time.GetUtcNow());
        }
        catch (Exception e) when (e is IOException or CryptographicException or ArgumentException)
        {
            // Renew the certificate, because a file is missing or damaged, or the certificate does not belong to the
            // key.
            return true;
        }
    }

    private ECDsa LoadKey()
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (File.Exists(KeyPath))
            key.ImportFromPem(File.ReadAllText(KeyPath));
        else
            Write(KeyPath, key.ExportPkcs8PrivateKeyPem());
        return key;
    }

    private void Write(string path, string text) =>
        AtomicFile.WriteUnflushed(path, Encoding.ASCII.GetBytes(text), AtomicFile.OwnerReads, options.User);
}
