using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Passwords;

#pragma warning disable CA5350, CA5351 // The format of existing htpasswd files dictates the algorithms.

/// <summary>Checks passwords against the MD5 and SHA-1 hashes of Apache's htpasswd.</summary>
internal static partial class WeakHashes
{
    private const string Alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    private const int Rounds = 1000;

    // The bytes of the digest, from the lowest bits of its text to the highest.
    private static ReadOnlySpan<byte> Order => [12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11];

    public static bool IsHash(string text) => Pattern().IsMatch(text);

    public static bool Verify(string password, string hash)
    {
        var bytes = Encoding.UTF8.GetBytes(password);
        var made = hash.Split('$') is ["", var kind, var salt, _]
            ? $"${kind}${salt}${Encode(Stretch(bytes, Ascii($"${kind}$"), Ascii(salt)))}"
            : "{SHA}" + Convert.ToBase64String(SHA1.HashData(bytes));
        return CryptographicOperations.FixedTimeEquals(Ascii(made), Ascii(hash));
    }

    private static byte[] Stretch(byte[] password, byte[] kind, byte[] salt)
    {
        var mixed = MD5.HashData([.. password, .. salt, .. password]);
        List<byte> first = [.. password, .. kind, .. salt, .. password.Select((_, i) => mixed[i % mixed.Length])];
        for (var bits = password.Length; bits > 0; bits >>= 1)
            first.Add(bits % 2 == 1 ? (byte)0 : password[0]);
        var digest = MD5.HashData([.. first]);
        for (var round = 0; round < Rounds; round++)
        {
            var (head, tail) = round % 2 == 1 ? (password, digest) : (digest, password);
            digest = MD5.HashData([.. head, .. round % 3 > 0 ? salt : [], .. round % 7 > 0 ? password : [], .. tail]);
        }
        return digest;
    }

    private static string Encode(byte[] digest)
    {
        var number = UInt128.Zero;
        for (var i = 0; i < Order.Length; i++)
            number |= (UInt128)digest[Order[i]] << (8 * i);
        return string.Concat(Enumerable.Range(0, 22).Select(i => Alphabet[(int)((number >> (6 * i)) & 63)]));
    }

    private static byte[] Ascii(string text) => Encoding.ASCII.GetBytes(text);

    [GeneratedRegex(@"^(\$(apr)?1\$[!-#%-~]{1,8}\$[./A-Za-z0-9]{22}|\{SHA\}[+/A-Za-z0-9]{27}=)\z")]
    private static partial Regex Pattern();
}
