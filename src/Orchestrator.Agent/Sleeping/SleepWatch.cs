using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Sleeping;

namespace Orchestrator.Agent.Sleeping;

/// <summary>Finds out which services with <c>x-orc-sleep</c> are idle or wanted on this node, for the leader.</summary>
/// <param name="search">Looks for use.</param>
/// <param name="changed">Is called when <see cref="Report"/> has changed.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Gets failures.</param>
internal sealed class SleepWatch(IUseSearch search, Action changed, TimeProvider time, ILogger logger)
{
    // The kernel forgets a connection ten seconds after its reset, so the pause between looks must be shorter.
    private const long ShortestPauseMs = 250, LongestPauseMs = 5000, DrowsyPauseMs = 100, CallsPauseMs = 1000;

    private readonly Lock _lock = new Lock();
    private readonly SleepLedger _ledger = new SleepLedger();
    private readonly Dictionary<string, ServiceEndpoint> _services = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unapplied = new(StringComparer.Ordinal);
    private readonly Channel<bool> _looks = NewSignal(), _calls = NewSignal();
    private volatile SleepReport _report = new SleepReport();
    private bool _lacksNotices;

    public SleepReport Report => _report;

    /// <summary>Takes the endpoints of the assignments, and lets <paramref name="apply"/> change the rules.</summary>
    public async Task<bool> FollowAsync(IReadOnlyList<Assignments> all, Func<Task<bool>> apply)
    {
        List<string> named = [];
        if (all.Any(Concerns))
            Change(() => named = [.. all.SelectMany(Follow)]);
        var hasEndpoints = await apply();
        if (named.Count == 0)
            return hasEndpoints;
        lock (_lock)
            _unapplied.ExceptWith(named);
        _looks.Writer.TryWrite(true);
        _calls.Writer.TryWrite(true);
        return hasEndpoints;
    }

    /// <summary>Notes that a request or a connection waits for the service.</summary>
    public void Want(string serviceId) => Change(() => _ledger.Want(serviceId, time.NowMs()));

    /// <summary>Calls have a loop of their own, so that a slow look delays no waking.</summary>
    public async Task RunAsync(CancellationToken stop) => await await Task.WhenAny(
        RepeatAsync(_looks, LookAsync, stop), RepeatAsync(_calls, HearCallsAsync, stop));

    private static Channel<bool> NewSignal() => Channel.CreateBounded<bool>(1);

    private static long PauseOf(ServiceEndpoint service) => service.SleepState.Phase switch
    {
        SleepPhase.Awake => Math.Clamp(service.Sleep.AfterMs / 4, ShortestPauseMs, LongestPauseMs),
        SleepPhase.Drowsy => DrowsyPauseMs,
        _ => LongestPauseMs,
    };

    private bool Concerns(Assignments assignments)
    {
        lock (_lock)
            return _services.Count > 0 || assignments.PutEndpoints.Any(endpoint => endpoint.Sleep is not null);
    }

    private List<string> Follow(Assignments assignments)
    {
        var put = assignments.PutEndpoints.Where(e => e is { Sleep: not null, SleepState: not null }).ToList();
        var ids = put.ConvertAll(endpoint => endpoint.ServiceId);
        IEnumerable<string> replaced = assignments.Whole ? _services.Keys
            : assignments.RemoveEndpoints.Concat(assignments.PutEndpoints.Select(endpoint => endpoint.ServiceId));
        var gone = replaced.Except(ids).Where(_services.ContainsKey).ToList();
        foreach (var id in gone)
        {
            _services.Remove(id);
            _ledger.Follow(id, null, time.NowMs());
        }
        foreach (var endpoint in put)
        {
            _services[endpoint.ServiceId] = endpoint;
            _unapplied.Add(endpoint.ServiceId);
            _ledger.Follow(endpoint.ServiceId, endpoint, time.NowMs());
        }
        return [.. ids, .. gone];
    }

    private void Change(Action change)
    {
        lock (_lock)
        {
            change();
            if (_ledger.Report() is var now && now.Equals(_report))
                return;
            _report = now;
        }
        changed();
    }

    /// <param name="signal">Ends a pause.</param>
    /// <param name="step">Returns the next pause, or null to wait for the signal.</param>
    /// <param name="stop">Ends the loop.</param>
    private async Task RepeatAsync(Channel<bool> signal, Func<Task<long?>> step, CancellationToken stop)
    {
        for (long? pauseMs = null; ;)
        {
            var pause = pauseMs is { } ms ? TimeSpan.FromMilliseconds(ms) : Timeout.InfiniteTimeSpan;
            using (time.CreateTimer(_ => signal.Writer.TryWrite(true), null, pause, Timeout.InfiniteTimeSpan))
                await signal.Reader.ReadAsync(stop);
            try
            {
                pauseMs = await step();
            }
#pragma warning disable CA1031 // The loop must survive any failure. Services stay awake meanwhile.
            catch (Exception e) when (!stop.IsCancellationRequested)
#pragma warning restore CA1031
            {
                logger.LogWarning("the use of services with x-orc-sleep could not be checked: {Message}", e.Message);
                pauseMs = CallsPauseMs;
            }
        }
    }

    private async Task<long?> LookAsync()
    {
        List<ServiceEndpoint> all, ruled;
        lock (_lock)
        {
            all = [.. _services.Values];
            ruled = all.FindAll(s => s.SleepState.Phase != SleepPhase.Drowsy || !_unapplied.Contains(s.ServiceId));
        }
        var found = await search.LookAsync(all.ConvertAll(service => service.ServiceId));
        // A look that has failed may have swallowed the news of a request.
        found ??= new Findings(all.ConvertAll(service => service.ServiceId), [], []);
        Change(() => Note(found, ruled));
        return all.Count == 0 ? null : all.Min(PauseOf);
    }

    private void Note(Findings found, IEnumerable<ServiceEndpoint> ruled)
    {
        var nowMs = time.NowMs();
        foreach (var id in found.Waiting)
            _ledger.Want(id, nowMs);
        foreach (var id in found.Used)
            _ledger.Use(id, nowMs, found.Uses.GetValueOrDefault(id));
        foreach (var service in ruled)
            if (service.SleepState.Phase != SleepPhase.Drowsy || !found.Monitored.Contains(service.ServiceId))
                _ledger.Looked(service.ServiceId, service.SleepState.Revision, nowMs);
    }

    private async Task<long?> HearCallsAsync()
    {
        foreach (var id in await search.TakeCalledAsync())
            Change(() => _ledger.Call(id, time.NowMs()));
        lock (_lock)
            if (_services.Count == 0)
                return null;
        try
        {
            await search.NoticeCallsAsync(() => _calls.Writer.TryWrite(true));
        }
        catch (IOException e)
        {
            if (!_lacksNotices)
                logger.LogWarning(
                    "TCP clients wake a service up to a second later, because the kernel's packet log "
                    + "(nfnetlink_log) cannot be used: {Message}", e.Message.Split('\n')[0]);
            _lacksNotices = true;
        }
        return CallsPauseMs;
    }
}
