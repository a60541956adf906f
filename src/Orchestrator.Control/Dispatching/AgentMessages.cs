using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Reporting;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Handles the messages of agents. If a report exceeds a limit, it is ignored, and the agent gets the reason. The
/// reports of other agents are not affected.
/// </summary>
internal sealed class AgentMessages(
    ReplicatedStore store, LeaderProposals proposals, LeaderClock clock, Heartbeats heartbeats, ReplicaUses uses,
    ILogger logger)
{
    /// <summary>The reports about replicas that still have to be written to the replicated state.</summary>
    public ObservedReports Reports { get; } = new(proposals);

    public MachineReports Machines { get; } = new();

    public Witnesses Witnesses { get; } = new(TimeProvider.System);

    public SleepSignals Sleep { get; } = new SleepSignals(store);

    public SharedImages Images { get; } = new(() => store.State, TimeProvider.System);

    /// <param name="session">The agent's session.</param>
    /// <param name="requests">The agent's messages.</param>
    /// <param name="confirmed">Called when the agent reports that its node now sends requests to the newest backends of
    /// the services.</param>
    /// <param name="cancellation">Stops reading.</param>
    public async Task ReadAsync(AgentSession session, IAsyncStreamReader<AgentMessage> requests, Action confirmed, CancellationToken cancellation)
    {
        await foreach (var message in requests.ReadAllAsync(cancellation))
        {
            heartbeats.Hear(session.NodeId);
            var remarks = new Remarks();
            await HandleAsync(session, message, confirmed, remarks, cancellation);
            SendRemarks(session, remarks);
        }
    }

    public void SendRemarks(AgentSession session, Remarks remarks)
    {
        if (session.Remark(remarks.Texts) is { Count: > 0 } news)
            logger.LogWarning("parts of what node {NodeId} reports were not accepted: {Remarks}", session.NodeId,
                string.Join("; ", news));
    }

    private async Task HandleAsync(
        AgentSession session, AgentMessage message, Action confirmed, Remarks remarks, CancellationToken cancellation)
    {
        if (message.Pong is { } pong)
            session.Answered(pong);
        if (message.Tried is { } tried)
            Witnesses.Hear(session.NodeId, tried);
        if (message.Heartbeat is { } heartbeat)
        {
            session.Troubles = TroubleCheck.Check(heartbeat.Troubles, remarks);
            session.Acknowledge(
                heartbeat, uses.IsWanted, clock.ClusterMs, store.State.Cluster?.AuthorityStep ?? 0, store.IsFull,
                store.State.Nodes.GetValueOrDefault(session.NodeId)?.Availability == Availability.Drain);
        }
        if (message.Usage is { } usage)
            uses.Note(session.NodeId, UsageCheck.Check(store.State, session.NodeId, usage, remarks));
        if (message.Machine is { } machine)
            Machines.Put(
                session.NodeId, machine, id => Registration.IsOn(store.State, id, session.NodeId),
                id => store.State.ReplicasOn(session.NodeId).All.Values.Any(replica => replica.ServiceId == id));
        // Each heartbeat checks the report again, because the state may have become ready for it meanwhile.
        if (message.Machine is not null || message.Heartbeat is not null)
            FollowMachine(session);
        if (message.Standbys is { } standbys)
            session.Standbys = StandbyCheck.Check(standbys);
        if (message.Sleep is { } sleep)
        {
            session.Sleep = SleepCheck.Check(store.State, sleep);
            Sleep.Notify();
        }
        if (message.Images is { } images)
            Images.Put(session.NodeId, images);
        if (message.Guests is { } guests)
            await HostAsync(session, GuestCheck.Check(store.State, guests, remarks), cancellation);
        if (message.Observed is { } observed)
            await ObserveAsync(session, observed, confirmed, remarks, cancellation);
    }

    private void FollowMachine(AgentSession session)
    {
        foreach (var news in Machines.NewsOf(session.NodeId, store.State))
            Reports.TryAdd(news);
        if (Machines.OrdersFor(session.NodeId, store.State) is { } orders)
            session.Order(orders);
    }

    private async Task HostAsync(AgentSession session, GuestReport guests, CancellationToken cancellation)
    {
        session.Guests = [.. guests.Guests];
        if (guests.FullNetworks.Count > 0)
            await proposals.ProposeAsync(
                [.. guests.FullNetworks.Select(n => ShareOf(n, session.NodeId))], cancellation,
                Actors.Agents([session.NodeId]));
    }

    private static Operation ShareOf(string networkId, string nodeId) => new() { GiveShare = new() { NetworkId = networkId, NodeId = nodeId } };

    private async Task ObserveAsync(
        AgentSession session, ObservedReport observed, Action confirmed, Remarks remarks, CancellationToken cancellation)
    {
        if (observed.EndpointsRevision > 0)
        {
            session.Confirm(observed.EndpointsRevision);
            confirmed();
        }
        foreach (var replica in ObservedCheck.Check(store.State, session.NodeId, observed.Replicas, remarks))
            await Reports.AddAsync(session.NodeId, replica, cancellation);
        foreach (var pulled in observed.Pulled.Where(p => Registration.IsPreparedBy(store.State, p.ReplicaId, session.NodeId)))
        {
            var error = remarks.Within(ShortText.MessageMost, pulled.Error, "the error of a pull");
            await Reports.AddAsync(session.NodeId, new PulledImage(pulled) { Error = error }, cancellation);
        }
        await KeepAsync(session.NodeId, observed.Kept, cancellation);
    }

    private async Task KeepAsync(string nodeId, IEnumerable<KeptManifestReport> reports, CancellationToken cancellation)
    {
        var nowMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var kept in reports.Where(r => KeptManifests.IsNews(store.State.Registry, nodeId, r, nowMs)))
        {
            if (kept.Error.Length > 0)
                logger.LogWarning(
                    "node {NodeId} does not have image {Digest} of the cluster's registry: {Reason}", nodeId,
                    kept.Digest, ShortText.Line(kept.Error, ShortText.MessageMost));
            await Reports.AddAsync(nodeId, kept, cancellation);
        }
    }
}
