using System.Security.Cryptography;

namespace Orchestrator.Cli.Packages;

/// <summary>The public key with which the publisher's signatures are checked.</summary>
/// <param name="Place">The file that has the key, for messages.</param>
/// <param name="Pem">The key.</param>
internal sealed record ReleaseKey(string Place, string Pem)
{
    public const int SignatureBytesMost = 1000;
    private const int CharactersMost = 10_000;

    public static ReleaseKey Read(string path)
    {
        using var reader = File.OpenText(path);
        var text = new char[CharactersMost];
        return reader.ReadBlock(text) is var length and < CharactersMost
            ? new ReleaseKey(path, new string(text, 0, length))
            : throw new RefusedException($"{path} is too large for a public key");
    }

    /// <summary>Checks a signature of <c>openssl dgst -sha256 -sign</c>.</summary>
    public bool HasSigned(byte[] sha256, byte[] signature)
    {
        try
        {
            using var key = ECDsa.Create();
            key.ImportFromPem(Pem);
            return key.VerifyHash(sha256, signature, DSASignatureFormat.Rfc3279DerSequence);
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            throw new RefusedException($"{Place}: expected the public key of an elliptic curve in PEM ({e.Message})");
        }
    }
}
