using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Networks;
using Orchestrator.Local.Health;
using Orchestrator.Model;

namespace Orchestrator.Tests.Agent.Replicas;

/// <summary>A machine with one container. It ends when its state was read a given number of times, or when the test
/// ends it.</summary>
internal sealed class EndingMachine(int reads) : IReplicaMachine, IContainer
{
    private readonly TaskCompletionSource<ContainerExit> _ended = new();
    private readonly TaskCompletionSource<Observed> _final = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _reads = reads;

    /// <summary>The reported state after the end of the replica.</summary>
    public Task<Observed> Final => _final.Task;

    public Func<ProbeKind, IHealthProbe> Probes { get; init; } = _ => throw Unexpected();

    public Func<Hook, CancellationToken, Task<string?>> Hooks { get; init; } = (_, _) => throw Unexpected();

    public TimeSpan? Grace { get; private set; }

    public NodeLease Lease { get; } = new(() => 0, _ => { });

    public ILogger Logger => NullLogger.Instance;

    public string Id => "r1";

    public ContainerState State
    {
        get
        {
            if (_reads-- > 0)
                return ContainerState.Running;
            End();
            return ContainerState.Ended;
        }
    }

    public Orchestrator.Engine.Containers.ContainerRecord Record => new()
    {
        Id = Id, ImageDigest = "", State = ContainerState.Running, StopSignal = 15, CreatedAtUnixMs = 0,
        Exit = _ended.Task.IsCompleted ? _ended.Task.Result : null,
    };

    public Task<ContainerExit> Ended => _ended.Task;

    public bool IsFrozen => false;

    public int Freezes => 0;

    public void End()
    {
        _reads = 0;
        _ended.TrySetResult(new ContainerExit(0, 0, false, 1));
    }

    public IContainer? Find(string replicaId) => this;

    public Attachment? FindAttachment(string replicaId) => null;

    public void Save(ReplicaRecord record)
    {
    }

    public void Report(string replicaId, Observed observed)
    {
        if (ReplicaFacts.IsFinal(observed.State))
            _final.TrySetResult(observed);
    }

    public ProbePlan? ProbesOf(ContainerSpec spec) => ProbePlan.Of(spec, null);

    public bool HasProcesses(string replicaId) => false;

    public Task ReleaseAsync(Assignment replica) => Task.CompletedTask;

    public Task RemoveAsync(string replicaId) => Task.CompletedTask;

    public bool Signal(int signal) => true;

    public Task AwaitStartAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    public Task<ContainerExit> StopAsync(TimeSpan grace, CancellationToken cancellationToken = default)
    {
        Grace = grace;
        End();
        return Ended;
    }

    public Task<IDisposable> TakeTurnAsync(CancellationToken cancellationToken) => throw Unexpected();

    public Task<Attachment?> CreateAsync(
        Assignment replica, Action<string> report, CancellationToken cancellationToken) => throw Unexpected();

    public Task StartAsync(Assignment replica, ContainerLease? lease, CancellationToken cancellationToken) =>
        throw Unexpected();

    public IHealthProbe ProbeOf(Assignment replica, ProbeKind kind, HealthCheck check) => Probes(kind);

    public Task<string?> RunHookAsync(string replicaId, Hook hook, CancellationToken cancellation) =>
        Hooks(hook, cancellation);

    public Task DrainAsync(Assignment replica, Func<bool> isUrgent, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    private static InvalidOperationException Unexpected() => new("the replica runs already");
}
