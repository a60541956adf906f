using Orchestrator.Control.Calls;
using Orchestrator.Transport;

namespace Orchestrator.Control.Users;

/// <summary>Limits attempts to log in. No limit counts only the name of a user, because a stranger could then lock the
/// user out.</summary>
internal sealed class LoginLimits(TimeProvider time)
{
    public const int OfAddress = 30, OfUserAtAddress = 5, CodesOfUser = 10;
    private const int KeysMost = 50_000;
    private static readonly TimeSpan s_window = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, (long Since, int Count)> _attempts = [];

    /// <summary>Counts an attempt before it is checked, so that parallel ones cannot exceed the limit.</summary>
    /// <exception cref="Grpc.Core.RpcException">The client must wait.</exception>
    public void Count(Caller caller, string? user = null)
    {
        var client = FrontHeaders.ClientOf(caller.Address);
        if ((Take(client, OfAddress) ?? (user is null ? null : Take($"{client} {user}", OfUserAtAddress))) is { } wait)
            throw Refusals.TooMany($"too many attempts to log in; try again in {Math.Ceiling(wait.TotalMinutes)} min");
    }

    /// <summary>Counts a code of somebody who knows the password. Returns false above the limit.</summary>
    public bool CountCode(string user) => Take($"code {user}", CodesOfUser) is null;

    public void NoteSuccess(Caller caller, string? user = null)
    {
        var client = FrontHeaders.ClientOf(caller.Address);
        lock (_attempts)
        {
            _attempts.Remove($"{client} {user}");
            _attempts.Remove($"code {user}");
            if (_attempts.TryGetValue(client, out var known))
                _attempts[client] = (known.Since, known.Count - 1);
        }
    }

    /// <returns>The time to wait, or null if the attempt may go on.</returns>
    private TimeSpan? Take(string key, int most)
    {
        lock (_attempts)
        {
            if (_attempts.Count >= KeysMost)
                ForgetClients();
            if (!_attempts.TryGetValue(key, out var known) || time.GetElapsedTime(known.Since) >= s_window)
                known = (time.GetTimestamp(), 0);
            if (known.Count >= most)
                return s_window - time.GetElapsedTime(known.Since);
            _attempts[key] = (known.Since, known.Count + 1);
            return null;
        }
    }

    // The counts of codes stay, because a flood from many addresses must not buy more guesses.
    private void ForgetClients()
    {
        foreach (var key in _attempts.Keys.Where(key => !key.StartsWith("code ", StringComparison.Ordinal)).ToList())
            _attempts.Remove(key);
    }
}
