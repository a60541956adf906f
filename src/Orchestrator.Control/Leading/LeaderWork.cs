using Microsoft.Extensions.Logging;
using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Images;
using Orchestrator.Control.Metrics;
using Orchestrator.Control.Nodes;
using Orchestrator.Control.Replicas;
using Orchestrator.Control.Routes;
using Orchestrator.Control.Stacks;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Control.Leading;

/// <summary>The tasks that run only while this server is the leader.</summary>
internal sealed class LeaderWork
{
    private readonly ReconcilingLoop _reconciling;
    private readonly LivenessLoop _liveness;
    private readonly AutoscalingLoop _autoscaling;
    private readonly RegistryLoop _registry;
    private readonly BackupLoop _backups;
    private readonly StandbyLoop _standbys;
    private readonly ClockSteps _clock;
    private readonly LeaderProposals _proposals;
    private readonly Proposals _proposer;
    private readonly ReturnWait _returns;
    private readonly IReadOnlyList<Operation> _held;

    public LeaderWork(
        ReplicatedStore store, Proposals proposer, Leadership leadership, HeartbeatRule rule, TimeProvider time, ControlMetrics metrics, Func<DataKey?> key,
        ILoggerFactory loggers, CancellationToken lost)
    {
        var logger = loggers.CreateLogger("leader");
        var proposals = new LeaderProposals(proposer, leadership.Term, logger);
        var heartbeats = Heartbeats.Of(store.State, rule, time);
        Heartbeats = heartbeats;
        (Lost, Term, Key) = (lost, leadership.Term, key);
        _held = VolumeHold.All(store.State);
        (_proposals, _proposer) = (proposals, proposer);
        var clock = proposer.Clock;
        _clock = new ClockSteps(store, proposals, clock, logger);
        Uses = new ReplicaUses(clock);
        Sessions = new Sessions(store, proposals, clock, rule, heartbeats, new Departures(time), Uses, logger)
        {
            Returned = (_returns = new ReturnWait(store, time, logger)).Over,
        };
        Streams = new AgentStreams(Sessions);
        _reconciling = new ReconcilingLoop(store, proposals, clock, metrics);
        _liveness = new LivenessLoop(store, proposals, heartbeats, Sessions.ConfirmAsync, clock, logger)
        {
            Returned = _returns.Over,
        };
        _autoscaling = new AutoscalingLoop(store, proposals, Uses, clock, logger);
        _registry = new RegistryLoop(store, proposals, Sessions.Images, clock);
        _standbys = new StandbyLoop(store, proposals, Sessions, Transfers, clock, logger);
        _backups = new BackupLoop(store, proposals, key, clock, loggers.CreateLogger("backups"));
        VolumeBackups = new VolumeBackupLoop(
            store, proposals, Streams, new(store, new(proposer, this, Actors.Leader), Streams), key, clock,
            loggers.CreateLogger("backups"), lost);
        Certificates = new CertificateOrders(
            store, proposals, Sessions, key, time, loggers.CreateLogger("certificates"));
    }

    public Sessions Sessions { get; }
    public AgentStreams Streams { get; }
    public RunningTransfers Transfers { get; } = new();
    public ReplicaUses Uses { get; }
    public Heartbeats Heartbeats { get; }
    public CertificateOrders Certificates { get; }
    public VolumeBackupLoop VolumeBackups { get; }
    public CancellationToken Lost { get; }
    public ulong Term { get; }
    public Func<DataKey?> Key { get; }

    /// <summary>Records the planned stop of a node. The record is made even if its agent ends before the answer.
    /// </summary>
    public Task AnnounceAsync(AnnounceStop stop) => _proposer.Level < FormatLevel.Fourth ? Task.CompletedTask
        : _proposals.TryProposeAsync([new Operation { AnnounceStop = stop }], Lost, Actors.Agents([stop.NodeId]));

    public async Task RunAsync(CancellationToken cancellation)
    {
        // The previous leader blocked volumes while it moved them to other nodes. Its transfers ended with its
        // leadership, so replicas may use these volumes again.
        if (_held.Count > 0)
            await _proposals.ProposeAsync(_held, cancellation);
        await Together.RunAsync(
            cancellation, _clock.RunAsync, ReconcileAsync, _liveness.RunAsync, _autoscaling.RunAsync,
            _registry.RunAsync, _backups.RunAsync, VolumeBackups.RunAsync, Certificates.RunAsync, Sessions.RunAsync,
            _standbys.RunAsync);
    }

    private async Task ReconcileAsync(CancellationToken cancellation)
    {
        await _returns.RunAsync(cancellation);
        await _reconciling.RunAsync(cancellation);
    }
}
