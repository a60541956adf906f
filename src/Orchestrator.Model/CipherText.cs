using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Model;

/// <summary>Recognizes values that SOPS has encrypted.</summary>
public static partial class CipherText
{
    private const int SampleBytesMost = 64 << 10, SamplesMost = 16;

    public static bool IsIn(string text) => Pattern().IsMatch(text);

    public static bool IsIn(ReadOnlySpan<byte> bytes)
    {
        for (var count = 0; count < SamplesMost && bytes.IndexOf("ENC[AES256_GCM,"u8) is >= 0 and var start; count++)
        {
            if (IsIn(Encoding.Latin1.GetString(bytes.Slice(start, Math.Min(bytes.Length - start, SampleBytesMost)))))
                return true;
            bytes = bytes[(start + 1)..];
        }
        return false;
    }

    [GeneratedRegex(@"ENC\[AES256_GCM,data:[A-Za-z0-9+/=]*,iv:[A-Za-z0-9+/=]{44},tag:")]
    private static partial Regex Pattern();
}
