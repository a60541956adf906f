using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>A read-only snapshot of a volume. Its name is the same on all nodes, and for all volumes of a group.
/// </summary>
/// <param name="Name">A name such as "20260131-120000.250-a1b2", which begins with the time in UTC.</param>
/// <param name="AtMs">That time.</param>
/// <param name="Kind">Empty, <see cref="Unsent"/> or <see cref="Replaced"/>.</param>
public sealed partial record PoolSnapshot(string Name, long AtMs, string Kind)
{
    public const string Unsent = "unsent", Replaced = "replaced";

    private const string TimeFormat = "yyyyMMdd-HHmmss.fff";

    public static string NewName(long atMs, string kind = "") =>
        DateTimeOffset.FromUnixTimeMilliseconds(atMs).ToString(TimeFormat, CultureInfo.InvariantCulture) + "-"
        + (kind.Length > 0 ? kind : RandomNumberGenerator.GetHexString(4, lowercase: true));

    public static PoolSnapshot? Parse(string name) => NamePattern().Match(name) is { Success: true } match
        && DateTimeOffset.TryParseExact(
            match.Groups[1].Value, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
            ? new(name, at.ToUnixTimeMilliseconds(), match.Groups[2].Value) : null;

    [GeneratedRegex(@"^([0-9]{8}-[0-9]{6}\.[0-9]{3})-(?:[0-9a-f]{4}|(unsent|replaced))\z")]
    private static partial Regex NamePattern();
}
