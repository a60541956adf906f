using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Transport;

namespace Orchestrator.Control.Secrets;

/// <summary>
/// The key <c>ORC-1-unlock-SECRET</c>, which a user types after a server of a locked cluster has started. The cluster
/// does not keep it.
/// </summary>
public sealed class UnlockKey
{
    private const string Prefix = "ORC-1-unlock-";
    private const int SecretBytes = 20;

    private readonly string _text;
    private readonly byte[] _sealing;

    private UnlockKey(string text)
    {
        _text = text;
        _sealing = HKDF.DeriveKey(HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(text), Envelope.KeyBytes, info: "unlock"u8.ToArray());
    }

    public static UnlockKey Create() => new(Prefix + Base32.Encode(RandomNumberGenerator.GetBytes(SecretBytes)));

    public static bool TryParse(string text, [NotNullWhen(true)] out UnlockKey? key)
    {
        var typed = text.Trim();
        var isKey = typed.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) && Base32.IsEncodingOf(typed[Prefix.Length..].ToLowerInvariant(), SecretBytes);
        key = isKey ? new UnlockKey(Prefix + typed[Prefix.Length..].ToLowerInvariant()) : null;
        return isKey;
    }

    public byte[] Lock(DataKey key) => Envelope.Seal(_sealing, key.ToBytes(), []);

    /// <summary>Decrypts the data key. Returns null if it was locked with another unlock key.</summary>
    public DataKey? Unlock(ReadOnlySpan<byte> locked) => Envelope.Open(_sealing, locked, []) is { } key ? new DataKey(key) : null;

    public override string ToString() => _text;
}
