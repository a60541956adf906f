using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Calls;

namespace Orchestrator.Control.Trust;

/// <summary>
/// The gRPC calls that this server has admitted and is answering. If a certificate is revoked, the calls of its holder
/// are ended, because a stream may last for days.
/// </summary>
internal sealed class OpenCalls(TimeProvider time)
{
    // Administrators may revoke their own certificates. The call that does this is ended later, so that it can still
    // return its answer.
    private const string RevokePath = "/orchestrator.v1.ClusterAccess/Revoke";
    private static readonly TimeSpan s_answerTime = TimeSpan.FromMilliseconds(300);

    private readonly ConcurrentDictionary<OpenCall, bool> _calls = [];

    /// <summary>Adds a call. The caller of this method disposes the result when the gRPC call has ended.</summary>
    /// <param name="longest">The time after which the call is ended; null for no limit.</param>
    public IDisposable Add(HttpContext context, Func<bool> isRevoked, TimeSpan? longest = null)
    {
        var call = new OpenCall(this, context, isRevoked, time);
        if (longest is { } due)
            call.Timer = time.CreateTimer(_ => call.Abort(), null, due, Timeout.InfiniteTimeSpan);
        _calls.TryAdd(call, true);
        return call;
    }

    /// <summary>Returns the time until a moment, or the longest one that a timer takes.</summary>
    public TimeSpan TimeUntil(DateTimeOffset end) =>
        TimeSpan.FromMilliseconds(Math.Clamp((end - time.GetUtcNow()).TotalMilliseconds, 0, int.MaxValue));

    public async Task EndRevokedAsync(CancellationToken cancellation)
    {
        var revoked = _calls.Keys.Where(call => call.IsRevoked()).ToList();
        foreach (var call in revoked.Where(call => !call.IsRevokeCall))
            call.Abort();
        await Task.Delay(s_answerTime, time, cancellation);
        foreach (var call in revoked.Where(call => call.IsRevokeCall))
            call.Abort();
    }

    private sealed class OpenCall(OpenCalls all, HttpContext context, Func<bool> isRevoked, TimeProvider time)
        : IDisposable
    {
        // The lock prevents a use of the context after the end of the call, because the web server then uses it for
        // another call.
        private readonly Lock _lock = new();
        private bool _hasEnded;

        public ITimer? Timer { get; set; }

        public bool IsRevokeCall { get; } = context.Request.Path.Value == RevokePath;

        public bool IsRevoked()
        {
            lock (_lock)
                return !_hasEnded && LoginEnd.Of(context) is not { IsOver: true } && isRevoked();
        }

        // A call with a token gets a moment to tell its client the reason.
        public void Abort()
        {
            lock (_lock)
            {
                if (_hasEnded)
                    return;
                if (LoginEnd.Of(context) is not { IsOver: false } end)
                {
                    context.Abort();
                    return;
                }
                end.Begin();
                Timer?.Dispose();
                Timer = time.CreateTimer(_ => Abort(), null, s_answerTime, Timeout.InfiniteTimeSpan);
            }
        }

        public void Dispose()
        {
            Timer?.Dispose();
            all._calls.TryRemove(this, out _);
            lock (_lock)
                _hasEnded = true;
        }
    }
}
