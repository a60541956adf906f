using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Model;

namespace Orchestrator.Control.Routes;

/// <summary>
/// Links a new ACME account to a customer account at the authority (RFC 8555, 7.3.4). Some authorities require this.
/// </summary>
internal sealed class AcmeBinding
{
    private readonly string _id;
    private readonly byte[] _key;

    private AcmeBinding(string id, byte[] key) => (_id, _key) = (id, key);

    /// <exception cref="AcmeException">The secret is not a valid key. The message does not contain it.</exception>
    public static AcmeBinding Open(Secret secret, DataKey sealing)
    {
        var text = sealing.Open(secret) is { } content ? Encoding.UTF8.GetString(content).Trim() : "";
        // Accept the key in base64 with + and /, or with padding, too. Some authorities write it so, and not in
        // base64url.
        var plain = text.TrimEnd('=').Replace('+', '-').Replace('/', '_');
        var key = new byte[plain.Length];
        if (plain.Length == 0 || Base64Url.DecodeFromChars(plain, key, out _, out var length) != OperationStatus.Done)
            throw new AcmeException($"secret {AcmeSettings.BindingName} holds no key in base64; set acme-eab again");
        return new(secret.Labels.GetValueOrDefault(AcmeSettings.BindingId) ?? "", key[..length]);
    }

    /// <param name="account">The public key of the new account.</param>
    /// <param name="url">The URL for new accounts.</param>
    public JsonObject Sign(JsonObject account, string url)
    {
        var head = new JsonObject { ["alg"] = "HS256", ["kid"] = _id, ["url"] = url };
        var (shown, payload) = (Encode(head), Encode(account));
        var signature = HMACSHA256.HashData(_key, Encoding.ASCII.GetBytes($"{shown}.{payload}"));
        return new JsonObject
        {
            ["protected"] = shown,
            ["payload"] = payload,
            ["signature"] = AcmeAccount.Encode(signature),
        };
    }

    private static string Encode(JsonObject value) => AcmeAccount.Encode(Encoding.UTF8.GetBytes(value.ToJsonString()));
}
