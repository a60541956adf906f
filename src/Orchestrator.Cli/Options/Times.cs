using System.Globalization;

namespace Orchestrator.Cli.Options;

/// <summary>Formats the dates on which tokens and certificates expire or were revoked.</summary>
internal static class Times
{
    public static string End(long milliseconds) => milliseconds == 0 ? "never" : Of(milliseconds);

    public static string Of(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
        .ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
