using System.Globalization;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Logs;

/// <summary>The log of a container with a driver. A file beside it tells how far the receiver has got, so that a
/// restarted agent goes on there.</summary>
internal sealed class ForwardedLog
{
    private readonly string _path;
    private Place _read, _sent, _saved;

    public ForwardedLog(string id, LogDriver driver, string path)
    {
        (Id, Driver, _path) = (id, driver, path);
        var words = File.Exists(PlacePath) ? File.ReadAllText(PlacePath).Split(' ') : [];
        if (words is [var time, var count] && long.TryParse(time, out var timeNs) && int.TryParse(count, out var lines))
            _read = _sent = _saved = new Place(timeNs, lines);
    }

    public string Id { get; }

    public LogDriver Driver { get; }

    private string PlacePath => Path.Combine(Path.GetDirectoryName(_path)!, "forwarded");

    /// <summary>Returns the lines that no earlier call has returned, until the container ends.</summary>
    public async Task ReadAsync(Task ended, Action<ForwardedLine> take, CancellationToken stop)
    {
        var (from, skipped) = (_read, 0);
        await foreach (var entry in LogReader.ReadAsync(_path, new LogQuery(-1, from.TimeNs, true), ended, stop))
            if (entry.TimeNs != from.TimeNs || ++skipped > from.Lines)
                take(new ForwardedLine(this, entry, _read = _read.After(entry.TimeNs)));
    }

    public void NoteSent(Place place) => _sent = place;

    public void Save()
    {
        if (_saved == _sent)
            return;
        _saved = _sent;
        var text = string.Create(CultureInfo.InvariantCulture, $"{_saved.TimeNs} {_saved.Lines}");
        try
        {
            AtomicFile.WriteUnflushed(PlacePath, System.Text.Encoding.ASCII.GetBytes(text));
        }
        catch (Exception e) when (e is IOException or Linux.LinuxException)
        {
            // The container is gone, or the disk is full. At worst, a restarted agent sends some lines again.
        }
    }

    /// <param name="Lines">The number of lines with this time, because several may have the same one.</param>
    public readonly record struct Place(long TimeNs, int Lines)
    {
        public Place After(long timeNs) =>
            timeNs > TimeNs ? new Place(timeNs, 1) : timeNs == TimeNs ? new Place(timeNs, Lines + 1) : this;
    }
}
