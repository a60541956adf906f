using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Transport;
using Orchestrator.Upgrading;

namespace Orchestrator.Control.Upgrading;

/// <summary>
/// Forwards the calls of <c>orc upgrade</c> to the machines of the cluster. If a machine cannot be reached, the answer
/// contains the reason.
/// </summary>
internal sealed class MachineCalls(ReplicatedStore store, Leader leader, MachineUpgrade own, Identity identity)
{
    public async Task<UpgradeAnswer> CallAsync(UpgradeCall call, CancellationToken cancellation)
    {
        var state = store.State;
        if (call.Restarting.Count > 0)
            (await leader.CurrentAsync(cancellation)).Heartbeats.ExpectRestart(
                call.Restarting.Where(state.Nodes.ContainsKey));
        if (state.Cluster?.Servers.FirstOrDefault(s => s.Id == call.Machine) is { } server)
            return call.Replace is not null && FindMissing(state.Cluster, server) is { } missing
                ? new UpgradeAnswer
                {
                    Error = $"the server {missing} does not answer, so the cluster could stop if this one restarts",
                }
                : await CallServerAsync(server, call, cancellation);
        return state.Nodes.ContainsKey(call.Machine)
            ? await CallNodeAsync(call, cancellation)
            : throw Refusals.NotFound($"the cluster has no machine {call.Machine}");
    }

    private string? FindMissing(Cluster cluster, ServerMember server) =>
        store.Unreachable.Where(m => m.RaftAddress != server.RaftAddress).Select(m =>
            cluster.Servers.FirstOrDefault(s => s.RaftAddress == m.RaftAddress)?.Hostname ?? m.RaftAddress)
        .FirstOrDefault();

    private async Task<UpgradeAnswer> CallServerAsync(
        ServerMember server, UpgradeCall call, CancellationToken cancellation)
    {
        if (server.Id == identity.Current.Id)
            return await own.AnswerAsync(call, cancellation);
        try
        {
            using var channel = new ServerChannel([server.ApiAddress], identity) { Patience = TimeSpan.Zero };
            return await new Releases.ReleasesClient(channel).CallServerAsync(call, cancellationToken: cancellation);
        }
        catch (RpcException e) when (!cancellation.IsCancellationRequested)
        {
            return new UpgradeAnswer { Error = $"the server does not answer: {CallFailures.Describe(e)}" };
        }
    }

    private async Task<UpgradeAnswer> CallNodeAsync(UpgradeCall call, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        try
        {
            using var stream = await work.Streams.OpenAsync(
                call.Machine, new OpenStream { Upgrade = call }, cancellation);
            await foreach (var chunk in stream.ReadAsync(cancellation))
                if (chunk.Upgrade is { } answer)
                    return answer;
        }
        catch (AgentUnreachableException e)
        {
            return new UpgradeAnswer { Error = e.Message };
        }
        catch (Exception e) when (e is RpcException or IOException && !cancellation.IsCancellationRequested)
        {
            // The stream has ended without an answer, because the agent was stopped.
        }
        return new UpgradeAnswer { Error = "the agent was stopped meanwhile" };
    }
}
