using System.Collections.Concurrent;
using System.Security.Cryptography;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>Knows the arrivals that this leader may still put into the state. Nodes must keep them.</summary>
internal sealed class RunningTransfers
{
    private const int NameLength = 32;

    private readonly ConcurrentDictionary<string, Transfer> _arrivals = new(StringComparer.Ordinal);

    public IReadOnlyCollection<string> Arrivals => [.. _arrivals.Keys];

    public Transfer Begin(ClusterState state) => new(this, UnusedArrivals.PrefixOf(state));

    /// <summary>Must be disposed only when the outcome of its last change is known, or the leadership is lost.
    /// </summary>
    internal sealed class Transfer(RunningTransfers all, string prefix) : IDisposable
    {
        public string NewArrival()
        {
            var arrival = prefix + RandomNumberGenerator.GetHexString(NameLength - prefix.Length, lowercase: true);
            all._arrivals[arrival] = this;
            return arrival;
        }

        public void Dispose()
        {
            foreach (var own in all._arrivals.Where(entry => entry.Value == this))
                all._arrivals.TryRemove(own);
        }
    }
}
