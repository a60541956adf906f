using Orchestrator.Engine.Images.Layers;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Layers;

/// <summary>Removes cached results that a power failure may have damaged. Builds do not wait until their results are
/// flushed to the disk. So a marker file exists while some results are not flushed.</summary>
internal sealed class FlushMark
{
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(2);

    private readonly string _directory;
    private readonly Lock _lock = new();
    private bool _isMarked;
    private bool _isFlushing;

    /// <summary>Removes the results if the machine has rebooted before they were flushed.</summary>
    /// <param name="directory">The directory of all results.</param>
    /// <param name="parts">The directories in it whose content can be lost.</param>
    public FlushMark(string directory, params ReadOnlySpan<string> parts)
    {
        _directory = directory;
        Directory.CreateDirectory(directory);
        if (!File.Exists(Mark))
            return;
        if (File.ReadAllText(Mark) == BootId())
        {
            // The results of the earlier process may still not be on the disk, so keep the marker file until then.
            _isMarked = true;
            FlushSoon();
            return;
        }
        foreach (var part in parts)
            if (Directory.Exists(Path.Combine(directory, part)))
                UnpackedLayers.Delete(Path.Combine(directory, part));
        File.Delete(Mark);
    }

    private string Mark => Path.Combine(_directory, "unflushed");

    /// <summary>Creates the marker file. Call this before each write of a result.</summary>
    public void NoteWrite()
    {
        lock (_lock)
        {
            if (_isMarked)
                return;
            File.WriteAllText(Mark, BootId());
            _isMarked = true;
        }
    }

    /// <summary>Flushes the results in the background, because no build needs to wait for that.</summary>
    public void FlushSoon()
    {
        lock (_lock)
        {
            if (!_isMarked || _isFlushing)
                return;
            _isFlushing = true;
        }
        FlushAsync().Detach();
    }

    private async Task FlushAsync()
    {
        await Task.Delay(s_delay);
        try
        {
            // Clear the flag before the flush. If a build writes a result during the flush, it sets the flag again, and
            // the marker file stays.
            lock (_lock)
                (_isMarked, _isFlushing) = (false, false);
            DurableFile.FlushFileSystem(_directory);
            lock (_lock)
                if (!_isMarked)
                    File.Delete(Mark);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Keep the marker file. After a reboot, the results are then removed, and their steps run again.
        }
    }

    private static string BootId() => File.ReadAllText("/proc/sys/kernel/random/boot_id");
}
