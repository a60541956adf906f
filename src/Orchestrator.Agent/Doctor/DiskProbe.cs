using Orchestrator.Linux;

namespace Orchestrator.Agent.Doctor;

/// <summary>Finds a disk that fails or hangs, by small writes that are flushed. These are rare while the node writes
/// nothing else, because they wear a memory card and keep a disk spinning.</summary>
/// <param name="write">Writes to the disk of a directory.</param>
internal sealed class DiskProbe(IReadOnlyList<string> directories, Action<string> write, TimeProvider time)
{
    private const string FileName = ".probe";
    private const long HangsMs = 30_000, RestMs = 60_000;
    private const int InputOutputError = 5, ReadOnlyError = 30, DamageError = 117;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private volatile Tuple<string, long>? _writing;
    private volatile string? _failure;
    private long _busyUntilMs, _restsUntilMs;

    public NodeWrites Writes { private get; init; } = new NodeWrites(() => []);

    /// <summary>The reason why the disk counts as broken, or null.</summary>
    public string? Problem => _writing is var (directory, beganMs) && time.NowMs() - beganMs >= HangsMs
        ? $"the disk of {directory} has not finished a write for {HangsMs / 1000} s" : _failure;

    public static DiskProbe Of(string dataDirectory, NodeWrites writes, TimeProvider time) =>
        new DiskProbe([dataDirectory, Path.Combine(dataDirectory, "volumes")], Write, time) { Writes = writes };

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Tick.NextAsync(Pause, time, cancellation);
            await Task.Run(() => TakeTurn(Writes.HaveHappened()), cancellation).WaitAsync(cancellation);
        }
    }

    /// <summary>Probes the disk if that is due. A node counts as busy for a while after its last write, because a
    /// failing disk may be the reason why the writes have ended.</summary>
    public void TakeTurn(bool hasNodeWritten)
    {
        var nowMs = time.NowMs();
        if (hasNodeWritten)
            _busyUntilMs = nowMs + RestMs;
        if (_failure is null && nowMs >= _busyUntilMs && nowMs < _restsUntilMs && FindFailure(Touch) is null)
            return;
        _restsUntilMs = nowMs + RestMs;
        Writes.Ignore(Look);
    }

    public void Look() => _failure = FindFailure(write);

    // The removal of a missing file writes nothing. Yet it fails on a read-only disk, and hangs on a frozen one.
    private static void Touch(string directory) => FileSystem.Remove(Path.Combine(directory, FileName));

    private static void Write(string directory)
    {
        var path = Path.Combine(directory, FileName);
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write, options: FileOptions.DeleteOnClose);
        RandomAccess.Write(file, "probe"u8, 0);
        DurableFile.Flush(file, path);
    }

    private string? FindFailure(Action<string> attempt) =>
        directories.Select(directory => FindFailure(attempt, directory)).FirstOrDefault(failure => failure is not null);

    private string? FindFailure(Action<string> attempt, string directory)
    {
        _writing = Tuple.Create(directory, time.NowMs());
        try
        {
            attempt(directory);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var errno = (e as LinuxException)?.Errno ?? e.HResult;
            // A disk that is only full still serves its files.
            return errno == ReadOnlyError ? $"the disk of {directory} is read-only"
                : errno is InputOutputError or DamageError ? $"the disk of {directory} fails" : null;
        }
        finally
        {
            _writing = null;
        }
    }
}
