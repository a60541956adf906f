using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Simulation.Servers;

/// <summary>Moves the times in the state when the leader's clock was set, so that durations stay correct.</summary>
internal sealed class ClockShiftLoop(SimulatedServer server, LeaderClock clock, LeaderWork work)
{
    private const long LookMs = 1000;

    public void Start()
    {
        clock.Hold(ClockSteps.TimeOf(server.State, server.Time.Now, clock.GetUtcNow()));
        Shift(clock.Jump);
    }

    private void Shift(TimeSpan step)
    {
        if (step == TimeSpan.Zero)
            LookLater();
        else
            work.Propose([new Operation { ShiftTimes = new() { ByMs = (long)step.TotalMilliseconds } }], _ => LookLater());
    }

    private void LookLater() => work.After(LookMs, () => Shift(clock.Jump));
}
