using System.Text;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;

namespace Orchestrator.Model.Doctor;

/// <summary>Lists the certificates that users have given to the cluster, and that nothing renews. Those of routes have
/// their own findings (<see cref="RouteCertificate"/>).</summary>
/// <param name="open">Decrypts a secret, or returns null if it cannot.</param>
internal sealed class CertificateExpiries(ClusterState state, Func<Secret, byte[]?> open)
{
    public IEnumerable<Expiry> List() =>
    [
        .. OfDashboard(), .. OfBackends(),
        .. OfRoots("the ACME authority", state.Cluster?.Acme?.RootPem, "run `orc cluster set acme-root=FILE`"),
        .. OfRoots("the provider of logins", state.Accounts.Oidc?.RootPem, "set the provider again with the new one"),
        .. state.Alerts.Channels.SelectMany(channel => OfRoots(
            $"alert channel {channel.Name}", channel.RootPem, "set the channel again with `--ca FILE`", channel.Stack)),
        .. state.Sources.Values.SelectMany(source => OfRoots(
            $"Git source {source.Name}", source.Settings.RootPem, $"run `orc git set {source.Name} --ca-file FILE`")),
    ];

    private IEnumerable<Expiry> OfDashboard() =>
        from secret in state.Secrets.Values
        where secret is { Newest: true, Kind: SecretKind.Secret } && secret.Name == state.Cluster?.Web?.Certificate
        from life in ReadLives(Read(secret.Version)).Take(1)
        let remedy = $"run `orc secret create {secret.Name} FILE --replace`"
        select Create("the dashboard's certificate", life, remedy, "") with { Place = RemedyKind.CheckSecret };

    private IEnumerable<Expiry> OfBackends() =>
        from service in state.Services.Values
        where !service.Removing
        from secret in service.Spec.Http.Select(route => route.Options?.BackendTls?.Ca).OfType<RouteSecret>().Distinct()
        from expiry in OfRoots(
            $"the replicas of {service.Id}", Read(secret.Version),
            $"put the new one into the secret {secret.Name}, and apply the stack again", service.Stack)
        select expiry;

    // A file of roots often keeps an old one beside its successor, so only the last end counts.
    private static IEnumerable<Expiry> OfRoots(string user, string? pem, string remedy, string stack = "") =>
        ReadLives(pem ?? "").OrderBy(life => life.EndMs).TakeLast(1)
            .Select(life => Create($"the CA certificate for {user}", life, remedy, stack));

    private static Expiry Create(string name, (long BeginMs, long EndMs) life, string remedy, string stack) =>
        new Expiry(name, life.BeginMs, life.EndMs, remedy) { Stack = stack, IsNeeded = true };

    private string Read(string version) =>
        Encoding.UTF8.GetString((state.Secrets.GetValueOrDefault(version) is { } secret ? open(secret) : null) ?? []);

    private static List<(long BeginMs, long EndMs)> ReadLives(string pem)
    {
        var lives = new List<(long, long)>();
        foreach (var certificate in PemChain.ParseAll(pem))
            using (certificate)
                lives.Add((MsOf(certificate.NotBefore), MsOf(certificate.NotAfter)));
        return lives;
    }

    private static long MsOf(DateTime time) => new DateTimeOffset(time.ToUniversalTime()).ToUnixTimeMilliseconds();
}
