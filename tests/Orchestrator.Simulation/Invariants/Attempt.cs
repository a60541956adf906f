using Orchestrator.Simulation.Machines;

namespace Orchestrator.Simulation.Invariants;

/// <summary>An attempt is one replica of a version in a slot. It knows the container that has really run.</summary>
internal sealed record Attempt(string Id, Attempt? Earlier)
{
    public SimulatedContainer? Run { get; set; }

    /// <summary>True if the replica follows one that has ended by itself. A move makes no restart.</summary>
    public bool IsRestart { get; set; }

    /// <summary>The length of the run as its node has told it. A wrong clock or a lost disk falsifies it.</summary>
    public long? ReportedMs { get; set; }

    /// <summary>The earlier attempts, newest first.</summary>
    public IEnumerable<Attempt> Before
    {
        get
        {
            for (var each = Earlier; each is not null; each = each.Earlier)
                yield return each;
        }
    }

    private long? RanMs => Run?.EndedMs - Run?.StartedMs;

    public int CountCrashesBefore(long windowMs) =>
        IsRestart && Earlier!.RanMs < windowMs && Earlier.ReportedMs < windowMs
            ? 1 + Earlier.CountCrashesBefore(windowMs) : 0;

    public bool HasEndedAfter(long windowMs) => RanMs >= windowMs && ReportedMs >= windowMs;
}
