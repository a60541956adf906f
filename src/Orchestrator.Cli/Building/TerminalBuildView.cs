using System.Text;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>Draws the steps in place: finished ones with their time, running ones with their last output.</summary>
internal sealed class TerminalBuildView : BuildView
{
    private const int OutputLines = 6;
    private const int RunningMax = 8;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Session _session;
    private readonly BuildSteps _steps;
    private readonly long _startedAt;
    private readonly Lock _lock = new();
    private readonly HashSet<int> _finished = [];
    private readonly ITimer _timer;
    private readonly int _width;
    private int _drawn;
    private bool _isChanged;
    private bool _isEnded;

    public TerminalBuildView(Session session)
    {
        _session = session;
        _steps = new BuildSteps(session.Time);
        _startedAt = session.Time.GetTimestamp();
        _width = session.Streams.Width() is > 20 and var width ? width : 80;
        _timer = session.Time.CreateTimer(_ => Draw(), null, s_pause, s_pause);
    }

    public override void Show(BuildOutput output)
    {
        lock (_lock)
        {
            _steps.Add(output);
            _isChanged = true;
            if (output.KindCase == BuildOutput.KindOneofCase.Warning)
                Write([$"warning: {Text.OneLine(output.Warning)}"], []);
        }
    }

    public override void Dispose()
    {
        _timer.Dispose();
        lock (_lock)
        {
            Write(NewlyFinished(), []);
            _isEnded = true;
        }
        base.Dispose();
    }

    private void Draw()
    {
        lock (_lock)
        {
            // The timer can call this once more after it was stopped.
            if (_isEnded)
                return;
            var running = Running().ToList();
            if (_isChanged || running.Count > 0)
                Write(NewlyFinished(), running);
            _isChanged = false;
        }
    }

    /// <summary>Prints the finished steps, whose lines stay, and the running ones. The next call overwrites the lines
    /// of the running steps.</summary>
    private void Write(List<string> finished, List<string> running)
    {
        var text = new StringBuilder("\e[?25l");
        if (_drawn > 0)
            text.Append($"\e[{_drawn}F\e[0J");
        foreach (var line in finished.Concat(running))
            text.Append(line.Length >= _width ? line[..(_width - 2)] + "…" : line).Append('\n');
        _drawn = running.Count;
        _session.Error.Write(text.Append("\e[?25h").ToString());
    }

    private List<string> NewlyFinished() =>
        [.. _steps.All.Where(s => s.Report.State != BuildStepState.StepRunning && _finished.Add(s.Report.Id))
            .Select(s => Line(s.Report, s.Report.State switch
            {
                BuildStepState.StepCached => "CACHED",
                BuildStepState.StepFailed => "ERROR",
                BuildStepState.StepCancelled => "CANCELLED",
                _ => BuildText.Seconds(s.Report.Ms),
            }))];

    private IEnumerable<string> Running()
    {
        var running = _steps.All.Where(s => s.Report.State == BuildStepState.StepRunning).ToList();
        if (running.Count == 0)
            yield break;
        yield return $"building {TimeSince(_startedAt)}";
        var lines = Math.Max(1, OutputLines / running.Count);
        foreach (var step in running.Take(RunningMax))
        {
            yield return Line(step.Report, TimeSince(step.StartedAt));
            foreach (var line in step.LastLines.TakeLast(lines))
                yield return $" => # {line}";
        }
    }

    private string TimeSince(long start) =>
        BuildText.Seconds(_session.Time.GetElapsedTime(start).TotalMilliseconds);

    /// <summary>Returns a line with the time at the right edge.</summary>
    private string Line(BuildStepReport step, string time)
    {
        var name = $" => {BuildText.Name(step)}{BuildText.Download(step)}";
        var space = _width - time.Length - 2;
        return (name.Length > space ? name[..(space - 1)] + "…" : name.PadRight(space)) + " " + time;
    }
}
