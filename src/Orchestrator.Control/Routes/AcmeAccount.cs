using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Orchestrator.Control.Routes;

/// <summary>An account at an ACME authority. It is a key that signs all requests (RFC 8555, 6.2; RFC 7515).</summary>
internal sealed class AcmeAccount(ECDsa key)
{
    /// <summary>The public key as a JSON Web Key.</summary>
    public JsonObject Key
    {
        get
        {
            var point = key.ExportParameters(includePrivateParameters: false).Q;
            // The fields must be in this order and without spaces, because the key's thumbprint is the digest of
            // exactly this text (RFC 7638).
            return new JsonObject { ["crv"] = "P-256", ["kty"] = "EC", ["x"] = Encode(point.X!), ["y"] = Encode(point.Y!) };
        }
    }

    public static ECDsa CreateKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>The response by which a host proves that it belongs to this cluster (RFC 8555, 8.1).</summary>
    public string AnswerTo(string token) => $"{token}.{Encode(SHA256.HashData(Encoding.UTF8.GetBytes(Key.ToJsonString())))}";

    /// <summary>
    /// Signs a request. The account's URL is in <paramref name="address"/>. It is null before the account exists, and
    /// then the request contains the public key. A request that only reads data has an empty
    /// <paramref name="payload"/>.
    /// </summary>
    public string Sign(string url, string nonce, string? address, string payload)
    {
        var head = new JsonObject { ["alg"] = "ES256", ["nonce"] = nonce, ["url"] = url };
        head[address is null ? "jwk" : "kid"] = address is null ? Key : address;
        var (shown, body) = (Encode(Encoding.UTF8.GetBytes(head.ToJsonString())), Encode(Encoding.UTF8.GetBytes(payload)));
        var signature = key.SignData(Encoding.ASCII.GetBytes($"{shown}.{body}"), HashAlgorithmName.SHA256, DSASignatureFormat.IeeeP1363FixedFieldConcatenation);
        return new JsonObject { ["protected"] = shown, ["payload"] = body, ["signature"] = Encode(signature) }.ToJsonString();
    }

    public static string Encode(byte[] bytes) => System.Buffers.Text.Base64Url.EncodeToString(bytes);
}
