using Orchestrator.Model;

namespace Orchestrator.Simulation.Bugs;

internal sealed class PortsNotAwaited : Rules
{
    public override Assignments Heard(Assignments told)
    {
        var heard = told.Clone();
        foreach (var replica in heard.Put)
            replica.AwaitedPorts.Clear();
        return heard;
    }
}
