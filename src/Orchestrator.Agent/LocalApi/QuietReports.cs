using Orchestrator.Engine.Building;

namespace Orchestrator.Agent.LocalApi;

/// <summary>Holds back the reports of a quiet build. Its caller shows only a failed step, so it needs no reports of
/// steps that succeed without output. The class is thread-safe.</summary>
internal sealed class QuietReports
{
    private readonly Dictionary<int, StepReport> _held = [];

    /// <summary>Keeps a report, or returns false if the caller needs it at once.</summary>
    public bool TryHold(StepReport report)
    {
        lock (_held)
        {
            _held.Remove(report.Id);
            return report.State != StepState.Failed && _held.TryAdd(report.Id, report);
        }
    }

    /// <summary>Sends the kept report of a step. Call this before its output, because the caller drops the output of
    /// unknown steps.</summary>
    public void Release(int step, Action<StepReport> send)
    {
        lock (_held)
            if (_held.Remove(step, out var report))
                send(report);
    }
}
