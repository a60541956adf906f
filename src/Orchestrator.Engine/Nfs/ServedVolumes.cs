using Orchestrator.Linux;

namespace Orchestrator.Engine.Nfs;

/// <summary>Knows which volumes of this machine have an NFS server, and pauses these for copies. That pauses the
/// writers on all nodes at once. No answer leaves during a pause, so a copy has all that a writer was told is written.
/// </summary>
public sealed class ServedVolumes
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(20), StopTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new Lock();
    private readonly Dictionary<string, NfsServer> _servers = [];
    private readonly List<(string Volume, long UntilMs)> _pauses = [];

    public bool Has(string volume)
    {
        lock (_lock)
            return _servers.ContainsKey(volume);
    }

    /// <summary>Call this before the server is opened, because a copy may be under way.</summary>
    public void Add(string volume, NfsServer server)
    {
        lock (_lock)
        {
            _servers[volume] = server;
            if (_pauses.Exists(pause => pause.Volume == volume))
                Follow(volume);
        }
    }

    public void Remove(string volume)
    {
        lock (_lock)
            _servers.Remove(volume);
    }

    /// <summary>Returns whether the volume has no server. The order to stop one may arrive just after the question.
    /// </summary>
    public bool AwaitEnd(string volume) => SpinWait.SpinUntil(() => !Has(volume), StopTimeout);

    /// <summary>Pauses the servers of these volumes until the result is disposed, at most for the given time.</summary>
    internal async Task<IDisposable> PauseAsync(IEnumerable<string> volumes, TimeSpan limit, CancellationToken stop)
    {
        var untilMs = BootClock.NowMs + (long)limit.TotalMilliseconds;
        var pause = new Pause(this, [.. volumes.Select(volume => (volume, untilMs))]);
        try
        {
            Change(pause, each => _pauses.Add(each));
            if (pause.Entries.Exists(each => Has(each.Volume)))
                await AwaitIdleAsync(stop);
            return pause;
        }
        catch
        {
            pause.Dispose();
            throw;
        }
    }

    // A rename that is still under way could hide a file from the copy. The threads of all servers look alike, so each
    // one must have been seen without a request.
    private static async Task AwaitIdleAsync(CancellationToken stop)
    {
        await Task.Delay(Step, stop);
        var busy = Directory.GetDirectories("/proc").Where(IsAtWork).ToList();
        for (; busy.Count > 0; busy = busy.FindAll(IsAtWork))
            await Task.Delay(Step, stop);
    }

    private static bool IsAtWork(string process)
    {
        Span<byte> status = stackalloc byte[32];
        var line = status[..Math.Max(0, FileSystem.ReadBeginning($"{process}/stat", status))];
        return line.IndexOf(" (nfsd) R"u8) >= 0 || line.IndexOf(" (nfsd) D"u8) >= 0;
    }

    private void Change(Pause pause, Action<(string Volume, long UntilMs)> change)
    {
        lock (_lock)
        {
            pause.Entries.ForEach(change);
            pause.Entries.ForEach(each => Follow(each.Volume));
        }
    }

    private void Follow(string volume) => _servers.GetValueOrDefault(volume)?.Pause(
        _pauses.Where(each => each.Volume == volume).Select(each => each.UntilMs).DefaultIfEmpty().Max()
        - BootClock.NowMs);

    private sealed record Pause(ServedVolumes Owner, List<(string Volume, long UntilMs)> Entries) : IDisposable
    {
        public void Dispose() => Owner.Change(this, each => Owner._pauses.Remove(each));
    }
}
