using System.Net.Security;
using System.Text;
using System.Text.Json.Nodes;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.State;
using Orchestrator.Outside;

namespace Orchestrator.Control.Alerts;

/// <summary>Sends one message to one channel.</summary>
/// <param name="secret">The URL, or the password for the mail server.</param>
internal sealed class AlertSender(AlertChannel channel, string secret)
{
    private const int ChatTextMost = 1900;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    public static string SecretName(string channel) => $"cluster-alert-{channel}";

    /// <summary>Returns a sender for a stored channel.</summary>
    /// <exception cref="Grpc.Core.RpcException">Its secret cannot be read.</exception>
    public static AlertSender For(AlertChannel channel, ClusterState state, Func<DataKey> key) => new(
        channel, Lookup.ClusterSecret(state, SecretName(channel.Name)) is { } found
            ? Encoding.UTF8.GetString(key().Open(found) ?? []) : "");

    /// <returns>Null, or the reason of a failure.</returns>
    public async Task<string?> TrySendAsync(AlertMessage message, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_patience);
        try
        {
            await (channel.Kind == ChannelKind.Email ? MailAsync(message, limit.Token)
                : CallAsync(message, limit.Token));
            return null;
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            var reason = limit.IsCancellationRequested ? $"no answer within {s_patience.TotalSeconds} s"
                : e.GetBaseException().Message;
            reason = secret.Length > 0 ? reason.Replace(secret, "...", StringComparison.Ordinal) : reason;
            return $"{channel.Host}: {ShortText.Line(reason, 300)}";
        }
    }

    private async Task MailAsync(AlertMessage message, CancellationToken cancellation)
    {
        var mail = channel.Mail;
        using var letter = new MimeMessage(
            [MailboxAddress.Parse(mail.From)], mail.To.Select(MailboxAddress.Parse), message.Title,
            new TextPart("plain") { Text = message.Text });
        letter.Headers["Auto-Submitted"] = "auto-generated";
        using var client = new TrustingClient(channel.RootPem) { CheckCertificateRevocation = false };
        await client.ConnectAsync(channel.Host, mail.Port, SecurityOf(mail.Tls), cancellation);
        if (mail.User.Length > 0)
            await client.AuthenticateAsync(mail.User, secret, cancellation);
        await client.SendAsync(letter, cancellation);
        // The message is accepted, so a failure from here on must not make the caller send it again.
        await client.DisconnectAsync(quit: true, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CallAsync(AlertMessage message, CancellationToken cancellation)
    {
        using var http = OutsideClient.Create(new OutsideOptions
        {
            Redirects = Redirects.Refuse, Trust = PrivateRoots.PolicyOf(channel.RootPem),
            RateLimitPatience = s_patience / 4,
        });
        using var request =
            new HttpRequestMessage(channel.Kind == ChannelKind.Ping ? HttpMethod.Get : HttpMethod.Post, secret);
        if (channel.Kind == ChannelKind.Webhook)
            request.Content = new StringContent(ToJson(message).ToJsonString(), Encoding.UTF8, "application/json");
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (!answer.IsSuccessStatusCode)
            throw new HttpRequestException($"it answers with {await OutsideReason.OfAsync(answer, cancellation)}");
    }

    private static JsonObject ToJson(AlertMessage message) => new()
    {
        ["text"] = ToChatText(message.Text), ["cluster"] = message.Cluster,
        ["alerts"] = new JsonArray([.. message.Alerts.Select(alert => new JsonObject
        {
            ["id"] = alert.Id, ["status"] = alert.EndedMs > 0 ? "resolved" : "firing", ["sinceMs"] = alert.SinceMs,
            ["subject"] = alert.Finding.Subject, ["machine"] = alert.Finding.Machine, ["stack"] = alert.Finding.Stack,
            ["problem"] = alert.Finding.Problem, ["remedy"] = alert.Finding.Remedy,
        })]),
    };

    // Chats read markup, links and mentions, and a container can choose some of these words.
    private static string ToChatText(string text) => "```\n" + ShortText.Of(text, ChatTextMost).Replace('`', '\'')
        .Replace('<', '‹').Replace('>', '›').Replace("@", "@\u200b", StringComparison.Ordinal) + "\n```";

    private static SecureSocketOptions SecurityOf(string tls) => tls switch
    {
        "none" => SecureSocketOptions.None,
        "tls" => SecureSocketOptions.SslOnConnect,
        _ => SecureSocketOptions.StartTls,
    };

    private sealed class TrustingClient(string rootPem) : SmtpClient
    {
        protected override SslClientAuthenticationOptions GetSslClientAuthenticationOptions(
            string host, RemoteCertificateValidationCallback remoteCertificateValidationCallback) =>
            new() { TargetHost = host, CertificateChainPolicy = PrivateRoots.PolicyOf(rootPem) };
    }
}
