using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Tests.Control.Alerts;

/// <summary>Refuses what the documentation of each receiver refuses. The path begins with the receiver's name.
/// </summary>
internal sealed class StrictReceiver
{
    public const string RoutingKey = "0123456789abcdef0123456789abcdef";

    public ConcurrentQueue<(string Body, string Login)> Accepted { get; } = [];

    public async Task AnswerAsync(HttpContext call)
    {
        using var reader = new StreamReader(call.Request.Body);
        var (name, body) = (call.Request.Path.Value!.Split('/')[1], await reader.ReadToEndAsync(call.RequestAborted));
        var refusal = name == "ntfy" ? CheckNtfy(call.Request, body)
            : call.Request.HasJsonContentType() ? Check(name, JsonNode.Parse(body)!.AsObject()) : "expected JSON";
        if (refusal is null)
            Accepted.Enqueue((body, $"{call.Request.Headers.Authorization}"));
        call.Response.StatusCode = refusal is null ? StatusCodes.Status202Accepted : StatusCodes.Status400BadRequest;
        await call.Response.WriteAsync(refusal ?? "", call.RequestAborted);
    }

    private static string? Check(string name, JsonObject body) => name switch
    {
        "slack" when !Fits(body["text"], 40_000) => "no_text",
        "discord" when !Fits(body["content"], 2000) => "Cannot send an empty message, or more than 2000 characters",
        "google-chat" when body.Count > 1 || !Fits(body["text"], 4096) => "Invalid JSON payload received",
        "telegram" when !Fits(body["chat_id"], 100) || !Fits(body["text"], 4096) => "Bad Request",
        "teams" => CheckTeams(body),
        "pagerduty" => CheckPagerDuty(body),
        _ => null,
    };

    // A real workflow answers with 202, and fails later.
    private static string? CheckTeams(JsonObject body) =>
        $"{body["type"]}" == "message" && body["attachments"]?[0] is { } attached
        && $"{attached["contentType"]}" == "application/vnd.microsoft.card.adaptive"
        && attached["content"] is { } card && $"{card["type"]}" == "AdaptiveCard" && Fits(card["version"], 3)
        && card["body"]!.AsArray().All(block => $"{block!["type"]}" == "TextBlock" && Fits(block["text"], 28_000))
        && Encoding.UTF8.GetByteCount(body.ToJsonString()) < 28_000 ? null : "expected an adaptive card";

    private static string? CheckPagerDuty(JsonObject body) =>
        $"{body["routing_key"]}" == RoutingKey && Fits(body["dedup_key"], 255)
        && ($"{body["event_action"]}" == "resolve" || ($"{body["event_action"]}" == "trigger"
            && body["payload"] is { } payload && Fits(payload["summary"], 1024) && Fits(payload["source"], 255)
            && $"{payload["severity"]}" is "critical" or "error" or "warning" or "info")) ? null : "invalid event";

    private static string? CheckNtfy(HttpRequest request, string body) =>
        !body.StartsWith('{') && Encoding.UTF8.GetByteCount(body) <= 4096 && request.Headers["X-Title"].Count == 1
        && $"{request.Headers["X-Priority"]}" is "urgent" or "default" ? null : "not shown as a message";

    private static bool Fits(JsonNode? text, int most) => $"{text}".Length > 0 && $"{text}".Length <= most;
}
