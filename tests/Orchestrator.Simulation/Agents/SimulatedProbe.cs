using Orchestrator.Local.Health;
using Orchestrator.Simulation.Machines;

namespace Orchestrator.Simulation.Agents;

/// <summary>Checks the health or readiness of a simulated container.</summary>
internal sealed class SimulatedProbe(SimulatedAgent agent, SimulatedContainer container, ProbeKind kind) : IHealthProbe
{
    public string Subject => "the check";

    public async Task<(bool Passed, string Output)> AskAsync(CancellationToken cancellationToken)
    {
        if (agent.Machine.SlowMs > 0)
            await agent.WorkAsync(0, cancellationToken);
        var isWell = SimulatedProgram.IsHealthy(container.Image)
            && (kind == ProbeKind.Readiness ? !container.IsBusy : !container.IsAiling);
        return (isWell, "the check failed");
    }

    public void Dispose()
    {
    }
}
