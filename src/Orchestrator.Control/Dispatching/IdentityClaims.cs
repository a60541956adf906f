using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Fencing;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Prevents a copy of a machine from replacing its original in the cluster, because both have the same certificate. If
/// a second agent connects with it, the leader asks the first one whether it is alive. If the first one answers, the
/// second is refused. Otherwise the first one has restarted or lost its connection, so the second is accepted.
/// </summary>
internal sealed class IdentityClaims(ILogger logger)
{
    // Agents send a heartbeat each second. After a longer silence, the connection is probably broken. So the leader
    // does not ask the agent whether it is alive.
    private const long HeardMs = 1500;

    // A machine that was refused because it is a copy can take the node's place only after the original was silent for
    // this time. The original needs less time to find a new leader, so it keeps its place.
    private const long OriginalMs = 10_000;

    // The time to wait for the answer of the connected agent. If the same agent process connects again, its earlier
    // connection is probably broken, so a short time is enough. Another process is probably a copy, because after a
    // restart of the agent the kernel has already closed the earlier connection. So the leader waits longer.
    private static readonly TimeSpan s_sameProcess = TimeSpan.FromMilliseconds(300), s_otherProcess = TimeSpan.FromSeconds(3);

    // The agent of a refused copy tries again more often than this. If it has not tried for this time, it has probably
    // stopped, and the copy is forgotten.
    private static readonly TimeSpan s_remembered = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, (RefusedCopy Copy, long At)> _refused = new(StringComparer.Ordinal);

    /// <summary>The copies that were refused lately, for <c>orc doctor</c>.</summary>
    public IReadOnlyList<RefusedCopy> Refused =>
        [.. _refused.Values.Where(r => Stopwatch.GetElapsedTime(r.At) < s_remembered).Select(r => r.Copy)];

    /// <summary>Checks whether an agent may have the session of its node.</summary>
    /// <param name="holder">The present session of the node, or null if it has none.</param>
    /// <param name="register">The registration of the agent that wants the session.</param>
    /// <param name="silence">The time since the node's last message.</param>
    /// <param name="node">The node's record, or null for a new node.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="RpcException">Another running machine has this identity.</exception>
    public async Task CheckAsync(AgentSession? holder, Register register, Silence silence, Node? node, CancellationToken cancellation)
    {
        if (node is null || !await IsHeldAsync(holder, register, silence, cancellation))
        {
            _refused.TryRemove(register.NodeId, out _);
            return;
        }
        var copy = new RefusedCopy(
            node.Id, node.Hostname, node.Description.Address, register.Hostname, register.Description?.Address ?? "", register.IdentityDirectory);
        var isNew = Refused.All(c => c != copy);
        _refused[node.Id] = (copy, Stopwatch.GetTimestamp());
        if (isNew)
            logger.LogWarning("refused {Hostname} at {Address}: {Problem}; {Remedy}", copy.Hostname, copy.Address, copy.Problem, copy.Remedy);
        throw new RpcException(new Status(StatusCode.AlreadyExists, $"refused {copy.Hostname}: {copy.Problem}; {copy.Remedy}"));
    }

    private static async Task<bool> IsHeldAsync(AgentSession? holder, Register register, Silence silence, CancellationToken cancellation)
    {
        if (register.WasRefused)
            return silence.Ms < OriginalMs;
        if (holder is null || silence.Ms > HeardMs)
            return false;
        return await holder.AnswersAsync(holder.Process == register.Process ? s_sameProcess : s_otherProcess, cancellation);
    }
}
