using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Secrets;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Routes;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Outside;
using Orchestrator.Units;

namespace Orchestrator.Control.Routes;

/// <summary>
/// Orders certificates for HTTP routes with <c>tls: auto</c>. A host gets a new one if it has none, if the old one is
/// due for renewal, or if the settings name another authority. Only the leader orders certificates, and only one at a
/// time. The authority may send its check of a host to any node, and each node asks the leader for the answer.
/// </summary>
internal sealed class CertificateOrders(
    ReplicatedStore store, LeaderProposals proposals, Sessions sessions, Func<DataKey?> key, TimeProvider time,
    ILogger logger)
{
    private const string AccountName = "acme-account";
    private const int AnswerBytesMax = 1 << 20;

    internal static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    // The pauses after a failed order are long, because authorities allow only a few failures an hour.
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromMinutes(2), TimeSpan.FromHours(6));
    private static readonly TimeSpan s_longestDemand = TimeSpan.FromDays(7);

    private readonly ConcurrentDictionary<string, string> _answers = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Failure> _failures = new(StringComparer.Ordinal);
    private readonly RenewalTimes _renewals = new(time, logger);

    /// <summary>
    /// Returns the response that proves to the authority that a host belongs to this cluster, or null for an unknown
    /// token.
    /// </summary>
    public string? AnswerTo(string token) => _answers.GetValueOrDefault(token);

    public IEnumerable<string> TroublesOf(Service service) =>
        HttpRoutes.OrderedHosts(service).Select(FailureOf).OfType<string>();

    /// <summary>Lists the certificates of all routes, also those that users provide.</summary>
    public IEnumerable<RouteCertificate> List(ClusterState state) =>
        from service in state.Services.Values
        where !service.Removing
        from route in service.Spec.Http.Where(r => r.HasTls()).DistinctBy(r => r.Host)
        let version = route.Ordered ? service.Certificates.GetValueOrDefault(route.Host, "") : route.CertificateVersion
        select new RouteCertificate(
            service.Id, route.Host, route.Certificate, LifeOf(state.Secrets.GetValueOrDefault(version)),
            route.Ordered ? FailureOf(route.Host) : FindMismatch(state.Secrets.GetValueOrDefault(version), route.Host));

    public async Task RunAsync(CancellationToken cancellation)
    {
        var routes = new RouteWait(time);
        while (true)
        {
            await Tick.NextAsync(Period, time, cancellation);
            // A locked server does not have the data key. So it cannot encrypt a new certificate, and orders none.
            if (key() is not { } sealing)
                continue;
            var state = store.State;
            var hosts = state.Services.Values.Where(s => !s.Removing)
                .SelectMany(HostsOf).Select(h => Widen(state, h)).DistinctBy(h => h.Host).ToList();
            routes.Update(hosts.Select(h => h.Host), state.Revision);
            var confirmed = sessions.ConfirmedEverywhere();
            foreach (var (host, version) in hosts.Where(h => routes.IsOver(h.Host, confirmed)))
                await VisitAsync(host, version, sealing, cancellation);
            _renewals.Keep(hosts.Select(h => h.Version).ToHashSet(StringComparer.Ordinal));
            foreach (var gone in _failures.Keys.Except(hosts.Select(h => h.Host)))
                _failures.TryRemove(gone, out _);
        }
    }

    private string? FailureOf(string host) => _failures.GetValueOrDefault(host) is { } failure
        ? $"no certificate for {host}: {failure.Message}; next attempt at {failure.Until:HH:mm:ss} UTC"
            + (failure.Pause > Pauses.Longest ? $" on {failure.Until:yyyy-MM-dd}" : "")
        : null;

    private (DateTimeOffset, DateTimeOffset)? LifeOf(Secret? secret) => Read(secret) is { } certificate
        ? (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime()) : null;

    private string? FindMismatch(Secret? secret, string host) =>
        Read(secret) is { } certificate && !RouteCertificates.Fits(certificate, host)
            ? $"the certificate in the secret {secret!.Name} is not for {host}, so browsers refuse it" : null;

    private X509Certificate2? Read(Secret? secret) => secret is not null && key()?.Open(secret) is { } pem
        && PemChain.ParseAll(Encoding.UTF8.GetString(pem)) is [var first, ..] ? first : null;

    private static IEnumerable<(string Host, string Version)> HostsOf(Service service) =>
        HttpRoutes.OrderedHosts(service).Select(h => (h, service.Certificates.TryGetValue(h, out var version) ? version : ""));

    // A preview may have the wildcard certificate of its domain, which must then be renewed as that.
    private static (string Host, string Version) Widen(ClusterState state, (string Host, string Version) used)
    {
        var wildcard = HttpRoutes.WildcardOf(used.Host);
        return state.Secrets.GetValueOrDefault(used.Version)?.Name == HttpRoutes.CertificateName(wildcard)
            ? (wildcard, used.Version) : used;
    }

    private async Task VisitAsync(string host, string version, DataKey sealing, CancellationToken cancellation)
    {
        var settings = AcmeSettings.Of(store.State);
        // After a failure, the next attempt waits. But if the settings were changed, it is made at once, because they
        // may have solved the problem.
        if (_failures.TryGetValue(host, out var failure) && failure.Settings == settings
            && time.GetElapsedTime(failure.Since) < failure.Pause)
            return;
        var current = version.Length > 0 ? store.State.Secrets.GetValueOrDefault(version) : null;
        if (current is not null && AcmeSettings.OriginOf(current) is null)
            await AdoptAsync(settings, current, cancellation);
        else if (current is null || AcmeSettings.OriginOf(current) != settings.Directory)
            await OrderAsync(host, settings, null, sealing, cancellation);
        else if (await _renewals.IsDueAsync(current, sealing, id => AskRenewalAsync(settings, id, cancellation)))
            await OrderAsync(host, settings, _renewals.IdOf(current), sealing, cancellation);
        else
            _failures.TryRemove(host, out _);
    }

    /// <summary>
    /// Labels a certificate from the first release of Orchestrator with the authority in the settings. That release did
    /// not store the authority. Without the label, the certificate would be ordered again.
    /// </summary>
    private async Task AdoptAsync(AcmeSettings settings, Secret certificate, CancellationToken cancellation)
    {
        var marked = certificate.Clone();
        settings.Mark(marked);
        await proposals.ProposeAsync([new Operation { PutSecret = new() { Secret = marked, Replace = true } }],
            cancellation);
    }

    private async Task<RenewalInfo?> AskRenewalAsync(AcmeSettings settings, string certificate,
        CancellationToken cancellation)
    {
        using var nobody = AcmeAccount.CreateKey();
        using var http = Client(settings.RootPem);
        return await new AcmeClient(http, settings.Directory, new AcmeAccount(nobody), "", time)
            .AskRenewalAsync(certificate, cancellation);
    }

    private async Task OrderAsync(string host, AcmeSettings settings, string? replaces, DataKey sealing,
        CancellationToken cancellation)
    {
        try
        {
            using var account = await AccountAsync(settings, sealing, cancellation);
            using var http = Client(settings.RootPem);
            var binding = settings.Binding is { } sealedBinding ? AcmeBinding.Open(sealedBinding, sealing) : null;
            var client =
                new AcmeClient(http, settings.Directory, new AcmeAccount(account), settings.Email, time, binding);
            var pem = HttpRoutes.IsWildcard(host)
                ? await new DnsOrder(settings, sealing)
                    .RunAsync(host, account, await client.OpenAccountAsync(cancellation), cancellation)
                : await client.OrderAsync(host, (token, answer) => _answers[token] = answer, cancellation, replaces);
            var secret = sealing.Seal(SecretKind.Secret, "", HttpRoutes.CertificateName(host), Encoding.UTF8.GetBytes(pem), template: false);
            settings.Mark(secret);
            var put = new Operation { PutCertificate = new() { Host = host, Secret = secret } };
            if ((await proposals.ProposeAsync([put], cancellation)).Refusal is { } refusal)
                throw new AcmeException(refusal.Message);
            _failures.TryRemove(host, out _);
            logger.LogInformation("got a certificate for {Host} from {Authority}", host,
                new Uri(settings.Directory).Host);
        }
        catch (Exception e) when (e is AcmeException or HttpRequestException or CryptographicException or UriFormatException
            || (e is TaskCanceledException && !cancellation.IsCancellationRequested))
        {
            NoteFailure(host, settings, e.Message, (e as AcmeException)?.RetryAfter ?? TimeSpan.Zero);
        }
        finally
        {
            _answers.Clear();
        }
    }

    private void NoteFailure(string host, AcmeSettings settings, string message, TimeSpan demanded)
    {
        var isAgain = _failures.TryGetValue(host, out var last) && last.Settings == settings;
        var pause = isAgain ? Pauses.Next(last!.Pause) : Pauses.First;
        pause = demanded < pause ? pause : demanded < s_longestDemand ? demanded : s_longestDemand;
        _failures[host] = new Failure(message, settings, pause, time.GetTimestamp(), time.GetUtcNow() + pause);
        logger.LogWarning(
            "no certificate for {Host}: {Message}; next attempt in {Minutes} min",
            host, message, (int)pause.TotalMinutes);
    }

    // Returns the private key of the ACME account, and creates it if there is none. It must never change, because the
    // authority recognizes the account by it. Each customer key in the settings has its own account.
    private async Task<ECDsa> AccountAsync(AcmeSettings settings, DataKey sealing, CancellationToken cancellation)
    {
        var name = settings.Binding is { } binding ? $"{AccountName}.{binding.Version}" : AccountName;
        var account = AcmeAccount.CreateKey();
        var known = store.State.Secrets.Values.FirstOrDefault(
            s => s is { Newest: true, Kind: SecretKind.Secret } && s.Name == name);
        if (known is not null && sealing.Open(known) is { } pem)
            account.ImportFromPem(Encoding.UTF8.GetString(pem));
        else
        {
            var content = Encoding.UTF8.GetBytes(account.ExportPkcs8PrivateKeyPem());
            var secret = sealing.Seal(SecretKind.Secret, "", name, content, template: false);
            await proposals.ProposeAsync([new Operation { PutSecret = new() { Secret = secret, Replace = true } }], cancellation);
        }
        return account;
    }

    /// <param name="rootPem">The CA of the authority's own TLS certificate, or empty to trust the same CAs as this
    /// machine.</param>
    internal static HttpClient Client(string rootPem)
    {
        var client = OutsideClient.Create(new OutsideOptions { Trust = PrivateRoots.PolicyOf(rootPem) });
        (client.Timeout, client.MaxResponseContentBufferSize) = (TimeSpan.FromSeconds(30), AnswerBytesMax);
        return client;
    }

    private sealed record Failure(string Message, AcmeSettings Settings, TimeSpan Pause, long Since,
        DateTimeOffset Until);
}
