using System.Text;
using MailKit.Security;
using Orchestrator.Control.Calls;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Alerts;

/// <summary>Sends one message to one channel.</summary>
/// <param name="secret">The text of a <see cref="WebhookSecret"/>, or the password for the mail server.</param>
internal sealed class AlertSender(AlertChannel channel, string secret)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    /// <summary>Returns a sender for a stored channel.</summary>
    /// <exception cref="Grpc.Core.RpcException">Its secret cannot be read.</exception>
    public static AlertSender For(AlertChannel channel, ClusterState state, Func<DataKey> key) => new(
        channel, Lookup.ClusterSecret(state, OwnSecret.NameOfChannel(channel.Name)) is { } found
            ? Encoding.UTF8.GetString(key().Open(found) ?? []) : "");

    public async Task<Sending> TrySendAsync(AlertMessage message, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(s_patience, cancellation);
        try
        {
            if (channel.Kind == ChannelKind.Email)
                return new Sending(true, Tell(await MailSender.SendAsync(channel, secret, message, limit.Token)));
            await new WebhookSender(channel, WebhookSecret.Parse(secret))
                .SendAsync(message, s_patience / 4, limit.Token);
            return new Sending(true, null);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            return new Sending(
                false, Tell(limit.IsExpired ? $"no answer within {s_patience.TotalSeconds} s" : Why(e)));
        }
    }

    private static string Why(Exception failure) =>
        failure is SslHandshakeException or HttpRequestException
        && failure.GetBaseException() is System.Security.Authentication.AuthenticationException { Message: var said }
        && said.Contains("certificate", StringComparison.Ordinal)
            ? "its certificate is not trusted, has expired or has another name; for a private CA, add --ca FILE"
            : failure.GetBaseException().Message;

    private string? Tell(string? reason)
    {
        if (reason is null)
            return null;
        var words = channel.Kind == ChannelKind.Email ? [secret] : WebhookSecret.Parse(secret).Words;
        var clean = words.Where(word => word.Length > 0)
            .Aggregate(reason, (text, word) => text.Replace(word, "...", StringComparison.Ordinal));
        return $"{channel.Host}: {ShortText.Line(clean, 400)}";
    }
}
