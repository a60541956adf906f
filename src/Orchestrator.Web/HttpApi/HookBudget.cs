namespace Orchestrator.Web.HttpApi;

/// <summary>Limits the rate of webhooks. One client can use only a part of the whole, so it shuts out no forge.
/// </summary>
internal sealed class HookBudget(TimeProvider time)
{
    public const int OfOneClient = 300, OfAll = 3000, BytesOfOneCall = 64 << 10;
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _used = [];
    private long _began = time.GetTimestamp();
    private int _usedByAll;

    /// <summary>Returns false if the client must wait. A large body counts as several calls.</summary>
    public bool TryUse(string client, int bytes = 0)
    {
        var calls = 1 + (bytes / BytesOfOneCall);
        lock (_lock)
        {
            if (time.GetElapsedTime(_began) >= Period)
            {
                _used.Clear();
                (_began, _usedByAll) = (time.GetTimestamp(), 0);
            }
            var used = _used.GetValueOrDefault(client) + calls;
            if (used > OfOneClient || _usedByAll + calls > OfAll)
                return false;
            (_used[client], _usedByAll) = (used, _usedByAll + calls);
            return true;
        }
    }
}
