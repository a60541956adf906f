using System.Text;

namespace Orchestrator.Http.Proxy;

/// <summary>Keeps the login cookies of previews from all replicas. Browsers send such a cookie to a whole domain, and
/// so also to the preview of a fork.</summary>
internal static class SharedLogins
{
    public const string Prefix = "orc-preview-login-";

    private static readonly byte[] PrefixBytes = Encoding.ASCII.GetBytes(Prefix);

    public static bool AreIn(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        Ascii.EqualsIgnoreCase(name, "cookie"u8) && value.IndexOf(PrefixBytes) >= 0;

    /// <summary>Returns the other cookies of a header.</summary>
    public static string RemoveFrom(ReadOnlySpan<byte> value) => string.Join(';', Encoding.Latin1.GetString(value)
        .Split(';').Where(pair => !pair.TrimStart().StartsWith(Prefix, StringComparison.Ordinal))).TrimStart(' ');
}
