using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Passwords;

/// <summary>The users of an htpasswd file, with the hashes of their passwords.</summary>
/// <param name="Problems">The lines that were left out, with the reasons. They contain no hashes.</param>
public sealed partial record UserTable(IReadOnlyDictionary<string, string> Hashes, IReadOnlyList<string> Problems)
{
    private const int UsersMax = 10_000;

    /// <summary>Parses the users of an HTTP route, who may have weak hashes. A route needs at least one user.</summary>
    public static UserTable ParseForRoute(string secret, ReadOnlySpan<byte> content)
    {
        var users = Parse(secret, Encoding.UTF8.GetString(content).TrimStart('\ufeff'), acceptsWeak: true);
        return users.Hashes.Count + users.Problems.Count > 0 ? users
            : users with { Problems = [$"{secret} has no user; `htpasswd -B` adds one"] };
    }

    public static UserTable Parse(string file, string text, bool acceptsWeak = false)
    {
        var hashes = new Dictionary<string, string>(StringComparer.Ordinal);
        var problems = new List<string>();
        var lines = text.Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            var line = lines[i].Trim();
            if (line.Length == 0 || line[0] == '#')
                continue;
            var colon = line.IndexOf(':');
            if (Problem(line, colon, acceptsWeak) is { } problem)
                problems.Add($"{file}:{i + 1}: {problem}");
            else if (hashes.Count == UsersMax)
                problems.Add($"{file}:{i + 1}: a file may have at most {UsersMax} users");
            else if (!hashes.TryAdd(line[..colon], line[(colon + 1)..]))
                problems.Add($"{file}:{i + 1}: user {line[..colon]} is in the file twice");
        }
        return new UserTable(hashes, problems);
    }

    /// <summary>Hashes a long random password, for which the lowest cost is enough.</summary>
    public static string Hash(string password) => BCrypt.Net.BCrypt.HashPassword(password, workFactor: 4);

    private static string? Problem(string line, int colon, bool acceptsWeak) =>
        colon < 1 ? "expected NAME:HASH"
        : line[..colon].Any(char.IsControl) ? "the name has control characters"
        : acceptsWeak && WeakHashes.IsHash(line[(colon + 1)..]) ? null
        : !BcryptPattern().IsMatch(line[(colon + 1)..])
            ? $"user {line[..colon]}: expected a bcrypt hash with a cost from 4 to 15; `htpasswd -B` makes one"
        : null;

    // Each step of the cost doubles the time for a check, so high costs would block all logins.
    [GeneratedRegex(@"^\$2[aby]\$(0[4-9]|1[0-5])\$[./A-Za-z0-9]{53}\z")]
    private static partial Regex BcryptPattern();
}
