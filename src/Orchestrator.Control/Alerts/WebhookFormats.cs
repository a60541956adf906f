using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Web;
using Orchestrator.Model.Alerts;

namespace Orchestrator.Control.Alerts;

/// <summary>Puts a message into the format that its receiver accepts. An empty name means "json".</summary>
internal static partial class WebhookFormats
{
    public const string PagerDuty = "pagerduty";

    private const int DiscordMost = 2000, ChatMost = 3900, NtfyBytesMost = 4000, PagerEventsMost = 15;

    public static IReadOnlyList<string> Names { get; } =
        ["json", "slack", "discord", "teams", "google-chat", "telegram", "ntfy", PagerDuty];

    /// <summary>PagerDuty gets a request for each alert, and limits their rate.</summary>
    public static int AlertsMost(string format) => format == PagerDuty ? PagerEventsMost : int.MaxValue;

    /// <summary>Returns the format of a known receiver, or an empty text.</summary>
    public static string Guess(Uri url) => $".{url.Host}" switch
    {
        ".hooks.slack.com" when url.AbsolutePath.StartsWith("/services/", StringComparison.Ordinal) => "slack",
        var host when Is(host, ".discord.com", ".discordapp.com") =>
            url.AbsolutePath.EndsWith("/slack", StringComparison.Ordinal) ? "slack" : "discord",
        var host when Is(host, ".logic.azure.com", ".api.powerplatform.com", ".webhook.office.com") => "teams",
        ".chat.googleapis.com" => "google-chat",
        ".api.telegram.org" => "telegram",
        ".ntfy.sh" when QueryOf(url, "template", "tpl") is null => "ntfy",
        ".events.pagerduty.com" or ".events.eu.pagerduty.com" => PagerDuty,
        _ => "",
    };

    public static string? FindError(string format, WebhookSecret secret) => format switch
    {
        not "" when !Names.Contains(format) => $"the format is '{format}'; it must be {string.Join(", ", Names)}",
        PagerDuty when secret.RoutingKey.Length == 0 => "PagerDuty needs --format pagerduty, and its integration key",
        "telegram" when QueryOf(new Uri(secret.Url), "chat_id") is null =>
            "the URL for Telegram must end in /sendMessage?chat_id=CHAT",
        _ => null,
    };

    public static IEnumerable<HttpRequestMessage> RequestsOf(string format, WebhookSecret secret, AlertMessage message)
    {
        if (format == "ntfy")
            return [ForNtfy(secret.Url, message)];
        var bodies = format == PagerDuty ? PagerEvents.Of(message, secret.RoutingKey)
            : [BodyOf(format, new Uri(secret.Url), message)];
        return bodies.Select(body => new HttpRequestMessage(HttpMethod.Post, secret.Url)
        {
            Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json"),
        });
    }

    private static JsonObject BodyOf(string format, Uri url, AlertMessage message) => format switch
    {
        "slack" or "google-chat" => new JsonObject { ["text"] = ForChat(message, ChatMost) },
        "discord" => new JsonObject
        {
            ["content"] = ForChat(message, DiscordMost),
            ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
        },
        "telegram" => new JsonObject
        {
            ["chat_id"] = QueryOf(url, "chat_id"), ["text"] = ForChat(message, ChatMost),
            ["link_preview_options"] = new JsonObject { ["is_disabled"] = true },
        },
        "teams" => ForTeams(message),
        _ => ForPrograms(message),
    };

    private static JsonObject ForPrograms(AlertMessage message) => new JsonObject
    {
        ["text"] = ForChat(message, DiscordMost), ["title"] = message.Title, ["cluster"] = message.Cluster.Id,
        ["clusterName"] = message.Cluster.Name,
        ["alerts"] = new JsonArray([.. message.Items.Select(item => ForPrograms(item.Alert, item))]),
    };

    private static JsonObject ForPrograms(Model.Alert alert, AlertItem item) => new JsonObject
    {
        ["id"] = alert.Id, ["status"] = alert.EndedMs > 0 ? "resolved" : "firing", ["sinceMs"] = alert.SinceMs,
        ["subject"] = alert.Finding.Subject, ["machine"] = alert.Finding.Machine, ["stack"] = alert.Finding.Stack,
        ["problem"] = alert.Finding.Problem, ["remedy"] = alert.Finding.Remedy, ["summary"] = item.Summary,
        ["weight"] = alert.Finding.Outage ? "outage" : "warning", ["causedBy"] = alert.CausedBy, ["link"] = item.Link,
    };

    // A text block ignores single line breaks, so each line gets its own.
    private static JsonObject ForTeams(AlertMessage message)
    {
        var lines = ForChat(message, ChatMost).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var blocks = lines.Select((line, index) => new JsonObject
        {
            ["type"] = "TextBlock", ["wrap"] = true, ["weight"] = index == 0 ? "bolder" : "default",
            ["text"] = line.StartsWith("https://", StringComparison.Ordinal) ? $"[{line}]({line})" : line,
        });
        var card = new JsonObject
        {
            ["$schema"] = "http://adaptivecards.io/schemas/adaptive-card.json", ["type"] = "AdaptiveCard",
            ["version"] = "1.2", ["body"] = new JsonArray([.. blocks]),
        };
        var attached = new JsonObject
        {
            ["contentType"] = "application/vnd.microsoft.card.adaptive", ["contentUrl"] = null, ["content"] = card,
        };
        return new JsonObject { ["type"] = "message", ["attachments"] = new JsonArray(attached) };
    }

    // ntfy turns a longer text into an attachment.
    private static HttpRequestMessage ForNtfy(string url, AlertMessage message)
    {
        var text = message.Text;
        while (Encoding.UTF8.GetByteCount(text) > NtfyBytesMost)
            text = AlertMessage.Shorten(text, text.Length * 3 / 4);
        var request = new HttpRequestMessage(HttpMethod.Post, url) { Content = new StringContent(text) };
        request.Headers.Add("X-Title", Ascii.IsValid(message.Title) ? message.Title
            : $"=?UTF-8?B?{Convert.ToBase64String(Encoding.UTF8.GetBytes(message.Title))}?=");
        request.Headers.Add("X-Priority", message.Items.Any(item => item.IsOutage) ? "urgent" : "default");
        if (message.Items is [{ Link: { Length: > 0 } link }, ..] && Ascii.IsValid(link))
            request.Headers.Add("X-Click", link);
        return request;
    }

    // Chats read markup, links and mentions, and a deployer can choose some of these words.
    private static string ForChat(AlertMessage message, int most) => AlertMessage.Shorten(
        Mention().Replace($"{message.Title}\n\n{message.Text}", "@\u200b").Replace('<', '‹').Replace('>', '›')
            .Replace("```", "'''", StringComparison.Ordinal).Replace("](", "] (", StringComparison.Ordinal),
        most);

    // Discord takes its two words for a mention even in the middle of another word.
    [GeneratedRegex(@"(?<![A-Za-z0-9])@|@(?=everyone|here)")]
    private static partial Regex Mention();

    private static string? QueryOf(Uri url, params string[] names) =>
        names.Select(name => HttpUtility.ParseQueryString(url.Query)[name]).FirstOrDefault(value => value?.Length > 0);

    private static bool Is(string host, params string[] domains) =>
        domains.Any(domain => host.EndsWith(domain, StringComparison.Ordinal));
}
