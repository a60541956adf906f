using System.Text.RegularExpressions;

namespace Orchestrator.Model.Checks;

/// <summary>Recognizes the logins for well-known outside services, which many files offer as options. Without its login
/// such a feature is off, whereas an empty password of the program itself lets everybody in. So an unknown name counts
/// as the program's own.</summary>
internal static partial class OutsideLogins
{
    /// <summary>Returns whether a variable is such a login, and the service has no other sign of using it.</summary>
    public static bool IsUnused(string name, ServiceSpec service)
    {
        if (Provider().Match(name) is not { Success: true, Value: var provider } || OwnGuard().IsMatch(name))
            return false;
        bool Mentions(string text) => text.Contains(provider, StringComparison.OrdinalIgnoreCase);
        return !Mentions(service.Container.Image) && !service.Container.Environment.Any(
            other => other.Value.Length > 0 && Mentions(other.Key) && Account().IsMatch(other.Key));
    }

    [GeneratedRegex(
        "(?<![a-z0-9])(smtp|imap|e?mail(er)?|mailgun|mandrill|postmark|resend|sendgrid|twilio|slack|discord|telegram"
        + "|aws|s3|azure|google|dropbox|github|gitlab|docker_?hub|oidc|oauth2?|ldap|sentry|datadog|honeycomb|maxmind"
        + "|mapbox|spotify|soundcloud|ai|llm|openai|anthropic|gemini|groq|mistral|cohere|openrouter|hf|wandb)"
        + "(?![a-z0-9])",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Provider();

    [GeneratedRegex(
        "admin|root|master|webhook|signing|cookie|session|jwt|encrypt|verif",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex OwnGuard();

    [GeneratedRegex(
        @"_(host|server|user|username|login|id|bucket|endpoint)\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Account();
}
