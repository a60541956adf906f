namespace Orchestrator.Link;

/// <summary>Holds the delay, loss, rate and dropout of one direction of a link.</summary>
internal sealed record Faults(double DelayMs = 0, double LostShare = 0, double Kbit = 0, double DeadUntilMs = 0)
{
    public double MsToSend(int bytes) => Kbit > 0 ? bytes * 8 / Kbit : 0;
}
