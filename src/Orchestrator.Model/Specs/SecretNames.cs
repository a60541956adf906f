using System.Text.RegularExpressions;

namespace Orchestrator.Model.Specs;

/// <summary>Guesses from the name of a variable whether its value is a secret.</summary>
public static partial class SecretNames
{
    public static bool IsLikely(string name) =>
        WordStart().Replace(name, "_") is var words && Secret().IsMatch(words) && !Setting().IsMatch(words);

    [GeneratedRegex("(?<=[a-z])(?=[A-Z])")]
    private static partial Regex WordStart();

    // A short word counts only at the end of a word, because PASSIVE and KEYBOARD are no secrets.
    [GeneratedRegex(
        "passw|passphrase|secret|credential|(?<!by|com)pass(?![a-z])|(token|key|salt|pepper)s?(?![a-z])"
        + @"|(?<![a-z])(pw|pwd|psk)(?![a-z])|(?<![a-z])(pin|(basic)?auth|hash)\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Secret();

    // Names such as TOKEN_TTL, ENABLE_AUTH and SSL_KEY say how a secret is used, or belong to an optional certificate.
    [GeneratedRegex(
        @"[_.-](id|url|uri|domain|type|method|mode|module|name|header|prefix|length|size|ttl|lifetime|expiry|timeout"
        + @"|enabled?|disabled?)\z|(?<![a-z])((en|dis)able|max|public|ssl|tls)_(?!.*(passw|secret|api))",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Setting();
}
