namespace Orchestrator.Model.Users;

/// <summary>The notation of roles, such as "viewer" or "shop=deployer+logs".</summary>
public static class GrantText
{
    public const string Accepted =
        "[STACK=]viewer, operator, deployer or owner, which +secrets, +logs and +shell may follow";

    private static readonly string[] s_roles = ["none", "viewer", "operator", "deployer", "owner"];

    /// <exception cref="FormatException">The text is no role.</exception>
    public static Grant Parse(string text)
    {
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        var words = text[(equals + 1)..].Split('+');
        var role = Array.IndexOf(s_roles, words[0]);
        // An unset variable in "$STACK=owner" must not give the whole cluster away.
        if (equals == 0 || role <= 0 || words.Skip(1).Any(word => word is not ("secrets" or "logs" or "shell")))
            throw new FormatException($"expected {Accepted}");
        return new()
        {
            Stack = text[..Math.Max(0, equals)], Role = (UserRole)role,
            Secrets = words.Contains("secrets"), Logs = words.Contains("logs"), Shell = words.Contains("shell"),
        };
    }

    public static string Format(IEnumerable<Grant> grants) =>
        string.Join(", ", grants.Select(Format).DefaultIfEmpty("none"));

    public static string Format(Grant grant) =>
        (grant.Stack.Length > 0 ? $"{grant.Stack}=" : "") + s_roles.ElementAtOrDefault((int)grant.Role)
        + (grant.Secrets ? "+secrets" : "") + (grant.Logs ? "+logs" : "") + (grant.Shell ? "+shell" : "");
}
