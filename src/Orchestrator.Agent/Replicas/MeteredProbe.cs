using Orchestrator.Local.Health;

namespace Orchestrator.Agent.Replicas;

/// <summary>A probe whose work does not keep its service awake.</summary>
/// <param name="probe">The real probe.</param>
/// <param name="findCpu">Returns null while the service has no <c>x-orc-sleep</c>.</param>
internal sealed class MeteredProbe(IHealthProbe probe, Func<ReplicaCpu?> findCpu) : IHealthProbe
{
    public string Subject => probe.Subject;

    public int? ExitCode => probe.ExitCode;

    public async Task<(bool Passed, string Output)> AskAsync(CancellationToken cancellationToken)
    {
        var cpu = findCpu();
        cpu?.BeginProbe();
        try
        {
            return await probe.AskAsync(cancellationToken);
        }
        finally
        {
            cpu?.EndProbe();
        }
    }

    public void Dispose() => probe.Dispose();
}
