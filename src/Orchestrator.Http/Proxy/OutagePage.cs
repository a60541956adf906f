using System.Net;
using System.Text;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>The page that a browser gets when the node has no response of a replica for it.</summary>
internal static class OutagePage
{
    // A cache must not show the outage after its end, or give the page to a program.
    private static readonly HeaderEdit[] PageHeaders =
        [HeaderEdit.Set("Content-Type", "text/html; charset=utf-8"), HeaderEdit.Set("Cache-Control", "no-store")];

    /// <summary>Browsers ask for HTML by name when they load a page, but not for scripts, images or data.</summary>
    public static bool IsWantedBy(Request request) => request.Head.Value("accept"u8).IndexOf("text/html"u8) >= 0;

    /// <param name="text">The answer that other clients get.</param>
    /// <param name="own">The page of the route, if it has one.</param>
    public static OwnAnswer Of(OwnAnswer text, byte[]? own) => new OwnAnswer(
        text.Status, own ?? Encoding.UTF8.GetBytes(Write(Encoding.UTF8.GetString(text.Body).Trim())),
        [.. PageHeaders, .. text.Headers.Skip(1)]);

    private static string Write(string reason) => $$"""
        <!doctype html>
        <html lang="en">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="color-scheme" content="light dark">
        <title>Not available at the moment</title>
        <style>body { font: 1.1rem/1.5 system-ui, sans-serif; max-width: 34rem; margin: 20vh auto 0; padding: 1rem }
        h1 { font-size: 1.6rem } small { opacity: .7 }</style>
        <h1>This site is not available at the moment</h1>
        <p>Please try again in a few minutes.</p>
        <small>{{WebUtility.HtmlEncode(reason)}}</small>
        </html>

        """;
}
