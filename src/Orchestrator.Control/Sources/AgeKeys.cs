using System.Security.Cryptography;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Control.Sources;

/// <summary>Makes the keys of age, so that servers need no program for it. OpenSSL computes the public half.</summary>
internal static class AgeKeys
{
    private const int KeyBytes = 32, ChecksumDigits = 6;
    private const string Alphabet = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

    private static readonly uint[] s_generator = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];

    public static (string Identity, string Recipient) Create() => From(RandomNumberGenerator.GetBytes(KeyBytes));

    public static (string Identity, string Recipient) From(byte[] key) =>
        (ToBech32("age-secret-key-", key).ToUpperInvariant(), ToBech32("age", Curve25519.PublicKeyOf(key)));

    // BIP 173 defines this text form and its checksum.
    private static string ToBech32(string prefix, byte[] bytes)
    {
        var bits = bytes.SelectMany(value => Enumerable.Range(0, 8).Select(place => (value >> (7 - place)) & 1));
        List<int> digits = [.. bits.Chunk(5).Select(five => five.Select((bit, place) => bit << (4 - place)).Sum())];
        int[] covered =
            [.. prefix.Select(c => c >> 5), 0, .. prefix.Select(c => c & 31), .. digits, .. new int[ChecksumDigits]];
        var checksum = covered.Aggregate(1u, AddToChecksum) ^ 1;
        for (var place = ChecksumDigits - 1; place >= 0; place--)
            digits.Add((int)(checksum >> (5 * place)) & 31);
        return $"{prefix}1{string.Concat(digits.Select(digit => Alphabet[digit]))}";
    }

    private static uint AddToChecksum(uint sum, int digit) => s_generator
        .Where((_, place) => ((sum >> (25 + place)) & 1) == 1)
        .Aggregate(((sum & 0x1ffffff) << 5) ^ (uint)digit, (all, term) => all ^ term);
}
