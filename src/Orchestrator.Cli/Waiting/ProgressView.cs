using Orchestrator.Cli.Calls;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Waiting;

/// <summary>Shows one line for each service. On a terminal, lines are redrawn in place. Otherwise the lines go to a
/// <see cref="ProgressLog"/>. With JSON output it shows nothing.</summary>
internal sealed class ProgressView(Session session)
{
    private readonly Dictionary<string, string> _shown = [];
    private readonly ProgressLog _log = new(session.Out, session.Time);
    private int _lines;

    public void Show(IReadOnlyList<ProgressLine> services)
    {
        if (session.Json)
            return;
        var width = services.Select(s => s.Name.Length).DefaultIfEmpty().Max();
        if (session.Streams.Terminal)
            Redraw([.. services.Select(s => $"  {Sign(s.Outcome)} {s.Name.PadRight(width)}  {s.Text}")]);
        else
            _log.Append(services);
    }

    /// <summary>Prints a permanent line to the error stream. On a terminal it appears above the services.</summary>
    public void Note(string line)
    {
        if (session.Streams.Terminal && !session.Json && _lines > 0)
            session.Out.Write($"\u001b[{_lines}F\u001b[0J");
        _lines = 0;
        _shown.Clear();
        session.Error.WriteLine(line);
    }

    private void Redraw(IReadOnlyList<string> lines)
    {
        if (lines.SequenceEqual(_shown.Values))
            return;
        _shown.Clear();
        foreach (var line in lines)
            _shown[line] = line;
        var up = _lines > 0 ? $"\u001b[{_lines}F" : "";
        var width = session.Streams.Width() is > 20 and var columns ? columns : 80;
        session.Out.Write($"\u001b[?25l{up}\u001b[0J{string.Concat(lines.Select(l => (l.Length >= width ? l[..(width - 2)] + "…" : l) + "\n"))}\u001b[?25h");
        _lines = lines.Count;
    }

    private static string Sign(Outcome outcome) => outcome switch
    {
        Outcome.Up => "✔",
        Outcome.AwaitsCommand or Outcome.Paused => "‖",
        Outcome.Failed or Outcome.Replaced => "✘",
        _ => "…",
    };
}
