using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Terminal;

/// <summary>Shows the progress of an image's layers. On a terminal, each layer has a bar that is redrawn in place.
/// Otherwise, each finished layer prints a line.</summary>
internal sealed class LayerBars(Session session)
{
    // More lines could be higher than the terminal, which cannot redraw what it has scrolled away.
    private const int LinesMax = 16;

    private const int BarWidth = 40, DigestLength = 12;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, LayerProgress> _layers = [];
    private long _shownAt;
    private int _lines;

    public void Show(LayerProgress layer)
    {
        lock (_lock)
        {
            var isNews = _layers.GetValueOrDefault(layer.Layer)?.Stage != layer.Stage;
            _layers[layer.Layer] = layer;
            if (!session.Streams.Terminal)
            {
                if (isNews && layer.Stage == "done")
                    session.Error.WriteLine($"{Name(layer)}: done");
            }
            else if (session.Time.GetElapsedTime(_shownAt) >= s_pause)
                Redraw();
        }
    }

    /// <summary>Shows the last state.</summary>
    public void End()
    {
        lock (_lock)
            if (session.Streams.Terminal && _layers.Count > 0)
                Redraw();
    }

    /// <param name="width">The width of the terminal.</param>
    internal static string Line(LayerProgress layer, int width)
    {
        var start = $"{Name(layer)}: {layer.Stage}";
        if (layer.Stage == "done" || layer.Total <= 0)
            return Cut(start, width);
        var part = Math.Clamp((double)layer.Bytes / layer.Total, 0, 1);
        var done = (int)(part * BarWidth);
        var bar = $"[{new string('=', done)}{(done < BarWidth ? ">" : "")}".PadRight(BarWidth + 1) + "]";
        var amount = $"{Amount.Bytes(layer.Bytes)} of {Amount.Bytes(layer.Total)}";
        var line = $"{start.PadRight(DigestLength + 13)} {bar} {amount}";
        return line.Length < width ? line : Cut($"{start} {amount}", width);
    }

    private void Redraw()
    {
        _shownAt = session.Time.GetTimestamp();
        var width = session.Streams.Width() is > 20 and var columns ? columns : 80;
        var open = _layers.Values.Where(l => _layers.Count <= LinesMax || l.Stage != "done").ToList();
        List<string> lines = [.. open.Take(LinesMax).Select(l => Line(l, width))];
        if (_layers.Count > lines.Count)
            lines.Add($"{_layers.Values.Count(l => l.Stage == "done")} of {_layers.Count} layers are done");
        var up = _lines > 0 ? $"\u001b[{_lines}F\u001b[0J" : "";
        session.Error.Write(up + string.Concat(lines.Select(l => l + "\n")));
        _lines = lines.Count;
    }

    // Imported files are named by their path.
    private static string Name(LayerProgress layer) =>
        Oci.Digest.TryParse(layer.Layer, out var digest) ? digest.Hex[..DigestLength] : Text.OneLine(layer.Layer);

    private static string Cut(string line, int width) => line.Length < width ? line : line[..(width - 2)] + "…";
}
