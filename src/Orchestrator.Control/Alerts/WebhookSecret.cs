using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Control.Alerts;

/// <summary>The secret parts of a webhook or a ping. They are stored as lines: the URL, then each header as
/// "Name: value", then the routing key behind a colon. Earlier releases stored only the URL.</summary>
internal sealed partial record WebhookSecret(string Url, IReadOnlyList<string> Headers, string RoutingKey)
{
    private const int HeadersMost = 10, WordLeast = 4;

    /// <summary>The texts that no error may repeat.</summary>
    public IEnumerable<string> Words =>
        Headers.Select(header => header.Split(' ')[^1]).Append(RoutingKey).Prepend(Url)
            .Where(word => word.Length >= WordLeast);

    public static WebhookSecret Parse(string text)
    {
        var lines = text.Split('\n');
        var keys = lines.Skip(1).ToLookup(line => line.StartsWith(':'));
        return new WebhookSecret(lines[0], [.. keys[false]], keys[true].FirstOrDefault()?[1..] ?? "");
    }

    /// <summary>Moves the user and the password of the URL into a header.</summary>
    public WebhookSecret WithoutUser()
    {
        if (new Uri(Url) is not { UserInfo.Length: > 0 } url)
            return this;
        var login = Uri.UnescapeDataString(url.UserInfo.Contains(':') ? url.UserInfo : $"{url.UserInfo}:");
        return this with
        {
            Url = url.GetComponents(UriComponents.HttpRequestUrl, UriFormat.UriEscaped),
            Headers = [.. Headers, $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(login))}"],
        };
    }

    public string? FindError()
    {
        if (Url.Any(char.IsControl) || !Uri.TryCreate(Url, UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https"))
            return "expected a URL with http or https";
        if (Headers.Count > HeadersMost)
            return $"it has {Headers.Count} headers; at most {HeadersMost} fit";
        if (Headers.FirstOrDefault(header => !GoodHeader().IsMatch(header)) is { } bad)
            return $"header {Headers.ToList().IndexOf(bad) + 1} needs a name such as Authorization, and a value of "
                + "ASCII characters; Host and the headers about the body cannot be set";
        return RoutingKey.Any(char.IsControl) ? "the routing key has a control character" : null;
    }

    public string Serialize() =>
        string.Join('\n', Headers.Prepend(Url)) + (RoutingKey.Length > 0 ? $"\n:{RoutingKey}" : "");

    public override string ToString() => nameof(WebhookSecret);

    [GeneratedRegex(
        @"^(?!(?:Host|Connection|Transfer-Encoding|Content-[a-z-]+):)[a-z][a-z0-9_-]*: [!-~][ -~]*\z",
        RegexOptions.IgnoreCase)]
    private static partial Regex GoodHeader();
}
