namespace Orchestrator.Model.Doctor;

/// <summary>The state of the certificate for a host of HTTP routes.</summary>
/// <param name="Secret">The user's secret with the certificate; empty if the cluster orders it.</param>
/// <param name="Life">Null if the host has no certificate yet.</param>
/// <param name="Failure">The reason why the last order has failed, or why the certificate is unfit.</param>
public sealed record RouteCertificate(
    string Service, string Host, string Secret, (DateTimeOffset Begin, DateTimeOffset End)? Life, string? Failure)
{
    private static readonly TimeSpan s_soon = TimeSpan.FromDays(14);

    public IEnumerable<Finding> Findings(DateTimeOffset now)
    {
        if (Failure is not null)
            yield return Report(Failure);
        // Some authorities give certificates for a few days, which are in order until their renewal is overdue.
        if (Life is var (begin, end) && end - now < s_soon && (Secret.Length > 0 || end - now < (end - begin) / 4))
            yield return Report($"the certificate for {Host} {(end < now ? "expired" : "expires")} at {end:u}");
    }

    private Finding Report(string problem) => new()
    {
        Subject = "certificate", Problem = $"service {Service}: {problem}",
        Stack = ServiceIds.StackOf(Service), About = Service, Part = Host,
        Remedy = Secret.Length > 0 ? $"put a new certificate into the secret {Secret}, and apply the stack again"
            : Host.StartsWith('*') ? "check the setting acme-dns, and that each server has the program lego"
            : $"check that port 80 of {Host} leads to a worker, and that the servers reach the authority",
    };
}
