using System.Buffers.Text;
using System.Security.Cryptography;

namespace Orchestrator.Model.Sources;

/// <summary>Reads the public keys of SSH hosts, such as "ssh-ed25519 AAAA...".</summary>
public static class HostKeys
{
    private const int LengthMost = 3000;

    public static bool IsKey(string line) => line.Length <= LengthMost && !line.Any(char.IsControl)
        && line.Split(' ') is [{ Length: > 0 }, { Length: > 0 } blob] && Base64.IsValid(blob);

    /// <summary>Returns the fingerprint as OpenSSH and the forges show it.</summary>
    public static string FingerprintOf(string line) =>
        "SHA256:" + Convert.ToBase64String(SHA256.HashData(Convert.FromBase64String(line.Split(' ')[1]))).TrimEnd('=');

    public static string Describe(string line) => $"{FingerprintOf(line)} ({line.Split(' ')[0]})";
}
