using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Outside;

namespace Orchestrator.Control.Alerts;

/// <summary>Posts a message to a URL, or pings a monitor.</summary>
internal sealed class WebhookSender(AlertChannel channel, WebhookSecret secret)
{
    public async Task SendAsync(AlertMessage message, TimeSpan rateLimitPatience, CancellationToken cancellation)
    {
        using var http = OutsideClient.Create(new OutsideOptions
        {
            Redirects = Redirects.Refuse, Trust = PrivateRoots.PolicyOf(channel.RootPem),
            RateLimitPatience = rateLimitPatience,
        });
        var requests = channel.Kind == ChannelKind.Ping ? [new HttpRequestMessage(HttpMethod.Get, secret.Url)]
            : WebhookFormats.RequestsOf(channel.Format, secret, message);
        foreach (var request in requests)
            using (request)
                await CallAsync(http, request, cancellation);
    }

    private async Task CallAsync(HttpClient http, HttpRequestMessage request, CancellationToken cancellation)
    {
        foreach (var header in secret.Headers.Select(header => header.Split(": ", 2)))
        {
            request.Headers.Remove(header[0]);
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        }
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (answer.IsSuccessStatusCode && channel.Kind != ChannelKind.Ping)
            return;
        var reason = await OutsideReason.OfAsync(answer, cancellation);
        // healthchecks.io answers an unknown id with a success.
        if (answer.IsSuccessStatusCode && !reason.Contains("OK (not found)", StringComparison.Ordinal))
            return;
        var mayBeFormat = channel is { Kind: ChannelKind.Webhook, Format: "" } && (int)answer.StatusCode is 400 or 422;
        throw new HttpRequestException(
            $"it answers with {reason}{(mayBeFormat ? "; a chat or a pager may need --format" : "")}");
    }
}
