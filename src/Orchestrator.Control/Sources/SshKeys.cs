using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Control.Sources;

/// <summary>Makes deploy keys.</summary>
internal static class SshKeys
{
    private const string Kind = "ecdsa-sha2-nistp256", Curve = "nistp256", Rsa = "ssh-rsa";
    private const int RsaBits = 3072;
    private const byte Uncompressed = 4;

    /// <summary>The key is of the kind ECDSA, because .NET has no Ed25519.</summary>
    /// <returns>The private key, and the line for the forge.</returns>
    public static (string Pem, string PublicLine) Create(string comment)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var point = key.ExportParameters(includePrivateParameters: false).Q;
        byte[] blob =
        [
            .. Field(Encoding.ASCII.GetBytes(Kind)), .. Field(Encoding.ASCII.GetBytes(Curve)),
            .. Field([Uncompressed, .. point.X!, .. point.Y!]),
        ];
        return (key.ExportECPrivateKeyPem() + "\n", $"{Kind} {Convert.ToBase64String(blob)} {comment}");
    }

    public static bool IsRsa(string publicLine) => publicLine.StartsWith(Rsa, StringComparison.Ordinal);

    /// <returns>The private key, and the line for the forge.</returns>
    public static (string Pem, string PublicLine) CreateRsa(string comment)
    {
        using var key = RSA.Create(RsaBits);
        var numbers = key.ExportParameters(includePrivateParameters: false);
        // The first bit of the modulus is set, so it would count as negative without a zero before it.
        byte[] blob =
            [.. Field(Encoding.ASCII.GetBytes(Rsa)), .. Field(numbers.Exponent!), .. Field([0, .. numbers.Modulus!])];
        return (key.ExportRSAPrivateKeyPem() + "\n", $"{Rsa} {Convert.ToBase64String(blob)} {comment}");
    }

    private static byte[] Field(byte[] content)
    {
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, content.Length);
        return [.. length, .. content];
    }
}
