using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model.Trust;
using Xunit;

namespace Orchestrator.Tests.Model.Trust;

/// <summary>Tests certificate files in the different forms that users have.</summary>
public sealed class PemChainTests
{
    private const string Ed25519 = """
        -----BEGIN CERTIFICATE-----
        MIIBTDCB/6ADAgECAhQDtvTvqu6Q1vIfgcpUS6OnLiZR3jAFBgMrZXAwGzEZMBcG
        A1UEAwwQc2hvcC5leGFtcGxlLmNvbTAgFw0yNjEyMjIwMTUzMThaGA8yMTI2MTEy
        ODAxNTMxOFowGzEZMBcGA1UEAwwQc2hvcC5leGFtcGxlLmNvbTAqMAUGAytlcAMh
        ADRvDOhjNUD6q+AE1uO17k3WHjlNXFVDqM3uTwj/6jpeo1MwUTAdBgNVHQ4EFgQU
        HemeEZRSPruc4Mh1YZikIWXO1bwwHwYDVR0jBBgwFoAUHemeEZRSPruc4Mh1YZik
        IWXO1bwwDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXADQQAtXbqxRYAysIw42tflwHnk
        3GCcadNTJd+IRnkL5ImBL8SxL4X0M1QaKH7QMhZXyCfUB8lDZCP1cbpXf9qQ7HsH
        -----END CERTIFICATE-----
        -----BEGIN PRIVATE KEY-----
        MC4CAQAwBQYDK2VwBCIEIDlW1guo3PexTGMyu8tm5vVigeXSJcfqNEbgsqgfWlEK
        -----END PRIVATE KEY-----
        """;

    [Fact]
    public void A_byte_order_mark_does_no_harm()
    {
        using var chain = PemChain.Parse("\ufeff" + Pem(k => k.ExportPkcs8PrivateKeyPem()));

        Assert.True(chain.Certificate.HasPrivateKey);
    }

    [Fact]
    public void Keys_that_cannot_be_used_are_refused_with_the_reason()
    {
        var encrypted = Pem(k => k.ExportEncryptedPkcs8PrivateKeyPem("secret",
            new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1)));

        Assert.Contains("of the kind Ed25519", Refusal(Ed25519), StringComparison.Ordinal);
        Assert.Equal("its key has a password", Refusal(encrypted));
        Assert.Equal("it holds no key for its first certificate", Refusal(Pem(_ => "")));
        Assert.Equal("it holds no certificate", Refusal(""));
    }

    private static string Refusal(string pem) =>
        Assert.Throws<CryptographicException>(() => PemChain.Parse(pem)).Message;

    private static string Pem(Func<ECDsa, string> export)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var made = new CertificateRequest("CN=a", key,
            HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        return $"{made.ExportCertificatePem()}\n{export(key)}\n";
    }
}
