using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Orchestrator.Units;

namespace Orchestrator.Agent.Session;

/// <summary>Keeps this node connected to one of the servers. While no server answers, the node continues with its last
/// assignments.</summary>
internal sealed class SessionLoop(
    Dispatcher.DispatcherClient client, ISessionNode node, ReplicaTable replicas, ImagePulls pulls,
    ObservedReports reports, NodeLease lease, TimeProvider time, Random random, ILogger logger)
{
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    // Collect the changes of endpoints for this time before they are sent to the kernel. While a service starts, each
    // new replica changes them, and each update of the kernel is slow.
    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(20);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // The channel is bounded, so that a server cannot send assignments faster than the machine applies them.
        var assignments = Channel.CreateBounded<Assignments>(64);
        // End the agent if one of these two loops ends. If the agent only sent heartbeats, the leader would believe
        // that its assignments are applied.
        await await Task.WhenAny(ConnectAsync(assignments.Writer, cancellationToken), ApplyAsync(assignments.Reader, cancellationToken));
    }

    private async Task ConnectAsync(ChannelWriter<Assignments> assignments, CancellationToken cancellationToken)
    {
        var pause = Pauses.First;
        while (true)
        {
            AgentSession? session = null;
            try
            {
                session = new(client, Register(), node, replicas.Held, reports, assignments, lease, time, logger);
                await session.RunAsync(cancellationToken);
            }
#pragma warning disable CA1031 // The loop must survive any failure, and connects again.
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
#pragma warning restore CA1031
            {
                logger.LogWarning("session: {Message}", e is RpcException rpc ? rpc.Status.Detail : e.Message);
                await node.MoveOnAsync(e, cancellationToken);
            }
            pause = session is { IsRegistered: true } ? Pauses.First : Pauses.Next(pause);
            await Task.Delay(pause * (0.5 + random.NextDouble()), time, cancellationToken);
        }
    }

    private Register Register()
    {
        // Drop the reports that were not sent yet, because the registration contains the states of all replicas.
        reports.Take();
        var register = node.Introduce();
        register.TellsHoldings = true;
        register.Replicas.AddRange(replicas.Observed()
            .Select(r => new SetObservedReport { ReplicaId = r.ReplicaId, Observed = r.Observed.Shortened() }));
        return register;
    }

    private async Task ApplyAsync(ChannelReader<Assignments> reader, CancellationToken cancellationToken)
    {
        var batch = new List<Assignments>();
        while (await reader.WaitToReadAsync(cancellationToken))
        {
            batch.Clear();
            var pause = false;
            while (reader.TryRead(out var assignments))
                batch.Add(assignments);
            try
            {
                pause = await node.ApplyAsync(batch, cancellationToken);
                if (pause)
                    reports.Confirm(batch[^1].Revision);
            }
#pragma warning disable CA1031 // Log any failure, because other replicas must still start.
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
#pragma warning restore CA1031
            {
                logger.LogError(e,
                    "the networks and published ports of this node could not be changed as the cluster asks (revision "
                    + "{Revision})",
                    batch[^1].Revision);
            }
            foreach (var assignments in batch)
            {
                replicas.Apply(assignments);
                pulls.Apply(assignments);
            }
            lease.Apply(batch.Count);
            if (pause)
                await Task.Delay(s_pace, time, cancellationToken);
        }
    }
}
