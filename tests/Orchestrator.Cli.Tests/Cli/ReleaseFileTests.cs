using System.Security.Cryptography;
using Orchestrator.Cli;
using Orchestrator.Cli.Packages;
using Orchestrator.Cli.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class ReleaseFileTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-signed-");
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private string Archive => Path.Combine(_directory.FullName, "release.tar.gz");

    private string Key => Path.Combine(_directory.FullName, "key.pem");

    public ReleaseFileTests()
    {
        File.WriteAllText(Archive, "programs");
        File.WriteAllText(Key, _key.ExportSubjectPublicKeyInfoPem());
    }

    public void Dispose()
    {
        _key.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_signature_of_the_key_is_enough()
    {
        await SignAsync(_key);
        (await ReadAsync()).Verify(ReleaseKey.Read(Key));
    }

    [Fact]
    public async Task Other_keys_and_changed_archives_are_refused()
    {
        var release = await ReadAsync();
        Assert.Contains(".sig is missing", RefusalByKey(release), StringComparison.Ordinal);
        using (var other = ECDsa.Create(ECCurve.NamedCurves.nistP256))
            await SignAsync(other);
        Assert.Contains("signature", RefusalByKey(release), StringComparison.Ordinal);
        await SignAsync(_key);
        await File.WriteAllTextAsync(Archive, "other programs", TestContext.Current.CancellationToken);
        var changed = await ReadAsync();
        Assert.Contains("signature", RefusalByKey(changed), StringComparison.Ordinal);
        await File.WriteAllTextAsync(Key, "no key", TestContext.Current.CancellationToken);
        Assert.Contains(Key, RefusalByKey(changed), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_signature_the_user_must_name_the_digest()
    {
        var release = await ReadAsync();
        Assert.Contains(release.Digest, Refusal(() => release.Verify(null)), StringComparison.Ordinal);
        release.Verify(null, release.Digest.ToUpperInvariant());
        Assert.Contains(release.Digest, Refusal(() => release.Verify(null, "12")), StringComparison.Ordinal);
    }

    private string RefusalByKey(ReleaseFile release) => Refusal(() => release.Verify(ReleaseKey.Read(Key)));

    private static string Refusal(Action action) => Assert.Throws<RefusedException>(action).Message;

    private Task<ReleaseFile> ReadAsync() => ReleaseFile.ReadAsync(Archive, TestContext.Current.CancellationToken);

    // Signs the archive like `openssl dgst -sha256 -sign`, which scripts/releasing/package.sh runs.
    private Task SignAsync(ECDsa key) => File.WriteAllBytesAsync(
        Archive + ".sig",
        key.SignData(File.ReadAllBytes(Archive), HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence),
        TestContext.Current.CancellationToken);
}
