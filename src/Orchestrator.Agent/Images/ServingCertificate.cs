using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Transport;
using OpenFlags = Orchestrator.Linux.OpenFlags;

namespace Orchestrator.Agent.Images;

/// <summary>Gets the certificate with which this node serves images, and renews it. The key stays the same, because
/// other nodes identify this node by its public key.</summary>
internal sealed class ServingCertificate(
    RegistryNodeOptions options, ClusterRegistry.ClusterRegistryClient servers, ILogger logger)
{
    private const double ShareOfLife = 0.6;
    private const uint OwnerReads = 0x100;

    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1), s_patience = TimeSpan.FromSeconds(15);

    // Do not log failures until the pause between attempts exceeds s_quiet. A new node is not in the cluster at first,
    // so its first requests fail.
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(200), s_quiet = TimeSpan.FromSeconds(5);

    private string CertificatePath => Path.Combine(options.CredentialDirectory, "certificate.pem");

    private string KeyPath => Path.Combine(options.CredentialDirectory, "key.pem");

    /// <summary>Runs until it is cancelled. The first certificate is always new, because the addresses of the node may
    /// have changed.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var pause = s_firstPause;
        for (var isDue = true; ; isDue = isDue || IsDue())
        {
            try
            {
                if (isDue)
                    await RenewAsync(stop);
                (isDue, pause) = (false, s_period);
            }
            catch (Exception e) when (e is RpcException or IOException or CryptographicException)
            {
                stop.ThrowIfCancellationRequested();
                pause = pause < s_period / 2 ? pause * 2 : s_period;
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
        using var late = new CancellationTokenSource(s_patience, options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        var signed = await servers.SignRegistryCertificateAsync(
            new() { SigningRequest = ByteString.CopyFrom(request.CreateSigningRequest()) },
            cancellationToken: either.Token);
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

    private void Write(string path, string text)
    {
        var temporary = path + ".new";
        FileSystem.Remove(temporary);
        using (var file = FileSystem.Open(
            temporary, OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.Exclusive, OwnerReads))
        {
            FileDescriptors.Write(file.Number(), Encoding.ASCII.GetBytes(text));
            FileSystem.ChangeOwner(file, options.User, options.User);
        }
        FileSystem.Rename(temporary, path);
    }
}
