using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Orchestrator.Model;
using Orchestrator.Model.Trust;

namespace Orchestrator.Control.Routes;

/// <summary>
/// Decides when a certificate must be renewed: at the time that its authority names, or else after two thirds of its
/// life.
/// </summary>
internal sealed class RenewalTimes(TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromHours(1);

    private readonly Dictionary<string, Plan> _plans = new(StringComparer.Ordinal);
    private DateTimeOffset _silentUntil;

    /// <param name="certificate">The secret with the certificate, or null if it no longer exists.</param>
    /// <param name="sealing">The key that decrypts it.</param>
    /// <param name="ask">Asks the authority about a certificate by its id. The result is null if it gives no
    /// time.</param>
    public async Task<bool> IsDueAsync(Secret? certificate, DataKey sealing, Func<string, Task<RenewalInfo?>> ask)
    {
        if (certificate is null)
            return true;
        if (!_plans.TryGetValue(certificate.Version, out var plan))
            _plans[certificate.Version] = plan = Read(certificate, sealing);
        var now = time.GetUtcNow();
        if (now < plan.Due && plan.Id is not null && now >= plan.AskAt && now >= _silentUntil)
            _plans[certificate.Version] = plan = await AskAsync(certificate.Version, plan, ask);
        return now >= plan.Due;
    }

    /// <summary>
    /// Returns the id by which the authority knows a certificate, or null if there is none. The certificate must have
    /// been passed to <see cref="IsDueAsync"/> before.
    /// </summary>
    public string? IdOf(Secret certificate) => _plans.GetValueOrDefault(certificate.Version)?.Id;

    /// <summary>Forgets the certificates that no route uses any more.</summary>
    public void Keep(IReadOnlySet<string> versions)
    {
        foreach (var gone in _plans.Keys.Where(v => !versions.Contains(v)).ToList())
            _plans.Remove(gone);
    }

    private async Task<Plan> AskAsync(string version, Plan plan, Func<string, Task<RenewalInfo?>> ask)
    {
        var now = time.GetUtcNow();
        try
        {
            var info = await ask(plan.Id!);
            // Ignore the authority's time if it is after the end of the certificate, and renew the certificate at the
            // usual time.
            return info is not null && info.TimeFor(version) is var due && due < plan.End
                ? plan with { Due = due, AskAt = now + info.AskAgain }
                : plan with { Due = plan.Usual, AskAt = now + s_pause };
        }
        catch (Exception e) when (
            e is AcmeException or HttpRequestException or TaskCanceledException or UriFormatException)
        {
            // The authority did not answer properly. For a while it is not asked about any certificate, because each
            // request may take half a minute.
            _silentUntil = now + s_pause;
            logger.LogInformation("the authority does not say when certificates are to be renewed: {Reason}",
                e.Message);
            return plan;
        }
    }

    private static Plan Read(Secret secret, DataKey sealing)
    {
        try
        {
            if (sealing.Open(secret) is not { } content)
                return new Plan(null, default, default, default, default);
            using var chain = PemChain.Parse(Encoding.UTF8.GetString(content));
            var begin = new DateTimeOffset(chain.Certificate.NotBefore.ToUniversalTime());
            var end = new DateTimeOffset(chain.Certificate.NotAfter.ToUniversalTime());
            var usual = begin + ((end - begin) * 2 / 3);
            // An authority may always answer that a certificate must be renewed now. So a new certificate is not asked
            // about for a hundredth of its life. Otherwise it would be ordered again every few seconds.
            var first = DateTimeOffset.FromUnixTimeMilliseconds(secret.CreatedMs) + ((end - begin) / 100);
            return new Plan(RenewalInfo.IdOf(chain.Certificate), usual, usual, end, first);
        }
        catch (CryptographicException)
        {
            return new Plan(null, default, default, default, default);
        }
    }

    /// <param name="Id">The authority's id of the certificate, or null if it has none.</param>
    /// <param name="Due">The time at which the certificate must be renewed.</param>
    /// <param name="Usual">The time of the renewal if the authority suggests none: after two thirds of the
    /// certificate's life.</param>
    /// <param name="End">The expiry date of the certificate.</param>
    /// <param name="AskAt">The next time to ask the authority.</param>
    private sealed record Plan(string? Id, DateTimeOffset Due, DateTimeOffset Usual, DateTimeOffset End,
        DateTimeOffset AskAt);
}
