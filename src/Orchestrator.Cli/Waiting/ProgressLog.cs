namespace Orchestrator.Cli.Waiting;

/// <summary>Prints lines for a file or pipe: each new state at once, and mere progress every few seconds.</summary>
internal sealed class ProgressLog(TextWriter output, TimeProvider time)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, (ProgressLine Line, long At)> _last = [];

    // All replicas of a service pass through the same phases, which are news only once.
    private readonly HashSet<(string Name, StartPhase? Phase)> _phases = [];

    public void Append(IEnumerable<ProgressLine> lines)
    {
        foreach (var line in lines.Where(IsDue))
        {
            _last[line.Name] = (line, time.GetTimestamp());
            _phases.Add((line.Name, line.Phase));
            output.WriteLine($"{line.Name}: {line.Text}");
        }
    }

    private bool IsDue(ProgressLine line)
    {
        if (!_last.TryGetValue(line.Name, out var last))
            return true;
        var isNewState =
            line.Phase is null || line.Outcome != last.Line.Outcome || !_phases.Contains((line.Name, line.Phase));
        return line.Text != last.Line.Text && (isNewState || time.GetElapsedTime(last.At) >= s_pause);
    }
}
