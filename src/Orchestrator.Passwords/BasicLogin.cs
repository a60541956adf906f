using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Orchestrator.Passwords;

/// <summary>Reads the header Authorization with a name and a password.</summary>
public static class BasicLogin
{
    private const string Scheme = "Basic ";

    public static bool TryParse(
        string? header, [NotNullWhen(true)] out string? name, [NotNullWhen(true)] out string? password)
    {
        (name, password) = (null, null);
        if (header?.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) != true)
            return false;
        var bytes = new byte[header.Length];
        if (!Convert.TryFromBase64String(header[Scheme.Length..].Trim(), bytes, out var count))
            return false;
        if (Encoding.UTF8.GetString(bytes, 0, count).Split(':', 2) is not [var first, var second])
            return false;
        (name, password) = (first, second);
        return true;
    }
}
