using System.Text;
using MimeKit;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Alerts;

/// <summary>Lists alerts, and changes channels and silences.</summary>
internal sealed class AlertSettings(ReplicatedStore store, Proposals proposals, AlertLoop loop, Func<DataKey> key)
{
    private const int ChannelBytesMost = 32 << 10, NameMost = 40;
    private const long SilenceMostMs = 30 * AccountRules.DayMs;

    public async Task<AlertBook> ListAsync(Nothing _, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var (book, rights, nowMs) = (store.State.Alerts, caller.Rights, proposals.NowMs);
        var shown = loop.Present.Where(alert => rights.Has(Right.View, alert.Finding.Stack)
            && alert.SinceMs >= EndedNames.FirstShownMs(store.State, rights, alert.Finding.Stack));
        var alerts = shown.Select(alert => new Alert
        {
            Id = alert.Id, Finding = alert.Finding, SinceMs = alert.SinceMs, CausedBy = alert.CausedBy,
            Silenced = AlertRules.IsSilenced(alert, book, nowMs), Told = { rights.OwnsCluster ? alert.Told : [] },
        });
        return new()
        {
            Alerts = { AlertOrder.Of(store.State, alerts) },
            Silences = { book.Silences.Where(s => s.UntilMs > nowMs && rights.Has(Right.View, s.Stack)) },
            Channels = { book.Channels.Where(_ => rights.OwnsCluster).Select(WithProblem) },
        };
    }

    public async Task<Nothing> SetChannelAsync(SetChannelRequest request, Caller caller, CancellationToken cancellation)
    {
        var channel = request.Channel ??= new();
        if (FindError(request) is { } error)
            throw Refusals.Invalid($"channel {channel.Name}: {error}");
        var content = channel.Kind == ChannelKind.Email ? request.Secret : Complete(channel, SecretOf(request));
        var secret = ChangeSecret(channel.Name, content);
        if (Lookup.ClusterSecret(store.State, OwnSecret.NameOfChannel(channel.Name)) is { } taken
            && store.State.Alerts.Channels.All(known => known.Name != channel.Name))
            throw Refusals.Precondition(
                $"channel {channel.Name}: it would replace the secret {taken.Name}; choose another name");
        await TestAsync(channel, new(channel, content), isStored: false, cancellation);
        return await CommitAsync(new() { PutChannel = channel }, secret, caller, cancellation);
    }

    public Task<Nothing> RemoveChannelAsync(ChannelName channel, Caller caller, CancellationToken cancellation) =>
        CommitAsync(new() { RemoveChannel = Find(channel).Name }, ChangeSecret(channel.Name, ""), caller, cancellation);

    public Task<Nothing> TestChannelAsync(ChannelName channel, Caller _, CancellationToken cancellation) =>
        TestAsync(Find(channel), AlertSender.For(Find(channel), store.State, key), isStored: true, cancellation);

    public async Task<AlertSilence> SilenceAsync(
        SetSilenceRequest request, Caller caller, CancellationToken cancellation)
    {
        var asked = request.Silence ?? new();
        var silence = new AlertSilence { Stack = asked.Stack, Service = asked.Service, Machine = asked.Machine };
        if (silence is { Machine.Length: > 0, Stack.Length: > 0 } && request.LastsMs > 0)
            throw Refusals.NotFound("there is no silence for a stack on one machine; name only one of them");
        if (request.LastsMs is < 0 or > SilenceMostMs)
            throw Refusals.Invalid($"the silence would last {Amount.Time(request.LastsMs)}; at most 30 days fit");
        var known = store.State.Alerts.Silences
            .FirstOrDefault(each => AlertRules.Describe(each) == AlertRules.Describe(silence));
        if (request.LastsMs > 0 ? !Exists(silence, store.State) : known is null)
            throw Refusals.NotFound(
                $"there is no {(request.LastsMs > 0 ? "" : "silence of ")}{AlertRules.Describe(silence)}");
        (silence.User, silence.UntilMs) = (caller.Name, request.LastsMs > 0 ? proposals.NowMs + request.LastsMs : 0);
        if (request.LastsMs > 0 && known?.UntilMs > silence.UntilMs && known.User != silence.User)
            return known;
        await CommitAsync(new() { PutSilence = silence }, [], caller, cancellation);
        return silence;
    }

    private static WebhookSecret SecretOf(SetChannelRequest request) =>
        new WebhookSecret(request.Secret, request.Headers, request.RoutingKey);

    // Fills in what follows from the URL, and returns the text of the secret.
    private static string Complete(AlertChannel channel, WebhookSecret given)
    {
        var (url, secret) = (new Uri(given.Url), given.WithoutUser());
        if (channel is { Kind: ChannelKind.Webhook, Format: "" })
            channel.Format = WebhookFormats.Guess(url);
        channel.Host = url.Host;
        return WebhookFormats.FindError(channel.Format, secret) is { } error
            ? throw Refusals.Invalid($"channel {channel.Name}: {error}") : secret.Serialize();
    }

    private static bool Exists(AlertSilence silence, ClusterState state) => silence switch
    {
        { Machine.Length: > 0 } => silence is { Stack: "", Service: "" } && state.Nodes.Values.Select(n => n.Hostname)
            .Concat(state.Cluster!.Servers.Select(server => server.Hostname)).Contains(silence.Machine),
        { Service.Length: > 0 } => state.Services.ContainsKey($"{silence.Stack}/{silence.Service}"),
        _ => silence.Stack.Length == 0 || state.Stacks.ContainsKey(silence.Stack),
    };

    private AlertChannel WithProblem(AlertChannel channel) => new(channel) { Problem = loop.ProblemOf(channel) };

    // New settings that fail are not stored, so they say nothing about the channel of their name.
    private async Task<Nothing> TestAsync(
        AlertChannel channel, AlertSender sender, bool isStored, CancellationToken cancellation)
    {
        Drills.Refuse(store.State, "sends no alerts");
        var result = await sender.TrySendAsync(AlertMessage.Test(store.State), cancellation);
        if (isStored || result.Problem is null)
            loop.NoteResult(channel, result);
        return result.Problem is null ? new Nothing()
            : throw Refusals.Precondition($"channel {channel.Name}: the test message has failed: {result.Problem}");
    }

    private AlertChannel Find(ChannelName name) => store.State.Alerts.Channels.FirstOrDefault(c => c.Name == name.Name)
        ?? throw Refusals.NotFound($"there is no channel '{name.Name}'; `orc alert channel ls` lists them");

    private Operation[] ChangeSecret(string channel, string content)
    {
        var name = OwnSecret.NameOfChannel(channel);
        if (content.Length == 0)
            return Lookup.ClusterSecret(store.State, name) is null ? []
                : [new() { RemoveSecret = new() { Name = name } }];
        var secret = key().Seal(SecretKind.Secret, "", name, Encoding.UTF8.GetBytes(content), template: false);
        return [new() { PutSecret = new() { Secret = secret, Replace = true } }];
    }

    private async Task<Nothing> CommitAsync(
        ChangeAlerts change, Operation[] more, Caller caller, CancellationToken cancellation)
    {
        await proposals.CommitAsync(caller.Actor, cancellation, [new() { ChangeAlerts = change }, .. more]);
        return new();
    }

    private static string? FindError(SetChannelRequest request) => request.Channel switch
    {
        { Name: var name } when !Names.IsGood(name) || name.Length > NameMost =>
            $"the name must be up to {NameMost} letters, digits, '-' or '_'",
        _ when request.CalculateSize() > ChannelBytesMost =>
            $"it may have {Amount.Bytes(ChannelBytesMost)} of settings",
        { Stack: { Length: > 0 } stack } when !Names.IsGood(stack) => AccountRules.StackError(stack),
        { Kind: not ChannelKind.Webhook, Format.Length: > 0 } => "only a webhook has a format",
        { Kind: ChannelKind.Email } channel => FindError(channel.Mail ?? new()),
        { Kind: ChannelKind.Webhook or ChannelKind.Ping } => SecretOf(request).FindError(),
        _ => "the kind must be email, webhook or ping",
    };

    private static string? FindError(MailSettings mail) => mail switch
    {
        { Tls: not ("starttls" or "tls" or "none") } => $"tls is '{mail.Tls}'; it must be starttls, tls or none",
        { Tls: "none", User.Length: > 0 } => "a password is not sent without TLS",
        _ => mail.To.DefaultIfEmpty("").Append(mail.From)
            .Where(address => !address.Contains('@') || !MailboxAddress.TryParse(address, out _))
            .Select(address => $"'{address}' is no e-mail address").FirstOrDefault(),
    };
}
