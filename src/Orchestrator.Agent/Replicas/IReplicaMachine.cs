using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Networks;
using Orchestrator.Local.Health;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>Everything that a <see cref="ReplicaRunner"/> needs from its machine. It is an interface because the
/// simulation tests run the same code on a simulated machine.</summary>
internal interface IReplicaMachine
{
    NodeLease Lease { get; }
    ILogger Logger { get; }

    /// <returns>Null if the machine has no container of the replica.</returns>
    IContainer? Find(string replicaId);

    /// <returns>Null if the replica is on no network of the cluster.</returns>
    Attachment? FindAttachment(string replicaId);

    /// <summary>Saves the record in a file, so that a restarted agent can read it. This method does not throw if the
    /// disk is full.</summary>
    void Save(ReplicaRecord record);

    /// <summary>Reports the state to the servers.</summary>
    void Report(string replicaId, Observed observed);

    /// <summary>
    /// Waits until this replica may do work on the machine, such as creating its container. Only a limited number of
    /// replicas may do that at the same time. Dispose the result when the work is done.
    /// </summary>
    Task<IDisposable> TakeTurnAsync(CancellationToken cancellationToken);

    /// <summary>Pulls the image, joins the networks, and creates the container.</summary>
    /// <param name="replica">A replica without a container.</param>
    /// <param name="report">Receives the reason if the work takes long.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <returns>Null if the replica is on no network of the cluster.</returns>
    Task<Attachment?> CreateAsync(Assignment replica, Action<string> report, CancellationToken cancellationToken);

    /// <param name="replica">A replica whose container was created but never started.</param>
    /// <param name="lease">The time that the container may run without a renewal, or null if it is unlimited.</param>
    /// <param name="cancellationToken">Ends the wait for the network, but not the start.</param>
    /// <returns>Completes when the process runs.</returns>
    Task StartAsync(Assignment replica, ContainerLease? lease, CancellationToken cancellationToken);

    /// <summary>True if the machine can run an ended container again.</summary>
    bool Renews => false;

    /// <summary>Makes an ended container ready for another start, with its addresses, secrets and files.</summary>
    Task RenewAsync(string replicaId) => throw new NotSupportedException();

    /// <summary>Returns a task that completes when a replica ends that this sidecar has joined. Returns null for other
    /// replicas.</summary>
    Task? FindEndOfOwner(string replicaId) => null;

    /// <inheritdoc cref="HookCommand.RunAsync"/>
    Task<string?> RunHookAsync(string replicaId, Hook hook, CancellationToken cancellation) =>
        Task.FromResult<string?>("cannot run on this machine");

    /// <inheritdoc cref="Networking.ListeningPorts.List"/>
    IReadOnlyCollection<int>? ListOpenPorts(string replicaId) => null;

    /// <returns>Null if the container has no health check and no probes.</returns>
    ProbePlan? ProbesOf(ContainerSpec spec);

    IHealthProbe ProbeOf(Assignment replica, ProbeKind kind, HealthCheck check);

    /// <summary>
    /// Waits until a replica that gets no new requests has finished its open ones. The replica's spec limits the wait.
    /// </summary>
    /// <param name="replica">The replica that will be stopped.</param>
    /// <param name="isUrgent">Returns whether the replica must stop at once.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task DrainAsync(Assignment replica, Func<bool> isUrgent, CancellationToken cancellationToken);

    /// <inheritdoc cref="SignalHandlers.WatchAsync"/>
    Task<bool?> WatchStopAsync(Assignment replica, CancellationToken cancellation) => Task.FromResult<bool?>(null);

    /// <summary>Returns whether processes of an ended container may still write to its volumes.</summary>
    bool HasProcesses(string replicaId);

    /// <summary>Returns false if an ended container has surely stayed below its own limit of memory.</summary>
    bool HasMetOwnLimit(string replicaId) => true;

    /// <summary>Returns whether a created container can write to a path that is on a network file system.</summary>
    bool WritesToFileServer(Assignment replica) => false;

    /// <summary>Returns the single files and anonymous volumes that an ended container may have written to.</summary>
    IEnumerable<string> FindChangedFiles(Assignment replica) => [];

    /// <inheritdoc cref="Nfs.ReplicaMounts.UnmountAsync"/>
    Task UnmountAsync(string replicaId) => Task.CompletedTask;

    /// <summary>Frees all resources of an ended replica except its record and its log.</summary>
    Task ReleaseAsync(Assignment replica);

    /// <summary>Removes the container, its log and its record.</summary>
    Task RemoveAsync(string replicaId);
}
