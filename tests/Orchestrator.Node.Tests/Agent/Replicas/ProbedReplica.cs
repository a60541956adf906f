using Orchestrator.Agent.Replicas;
using Orchestrator.Linux;
using Orchestrator.Local.Health;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

/// <summary>The runner of a replica whose container runs, and whose probes fail until the test lets them
/// pass.</summary>
internal sealed class ProbedReplica : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ReplicaRunner _runner;
    private readonly Task _loop;
    private int _failures;

    /// <param name="spec">The spec of the replica.</param>
    /// <param name="known">The health that an earlier agent has saved, or null for a new replica.</param>
    public ProbedReplica(ServiceSpec spec, Orchestrator.Model.Health? known = null)
    {
        var machine = new EndingMachine(int.MaxValue) { Probes = kind => new ChosenProbe(() => Ask(kind)) };
        var running = new Observed
        {
            State = ReplicaState.Running, Health = known ?? machine.ProbesOf(spec.Container)!.First,
        };
        var record = new ReplicaRecord(new Assignment { ReplicaId = machine.Id, Spec = spec }, running);
        _runner = new ReplicaRunner(machine, BootTime.Provider, new FileTurns(() => [], BootTime.Provider), record);
        _loop = _runner.RunAsync(_stop.Token);
    }

    public Func<ProbeKind, bool> Passes { get; set; } = _ => false;

    public Observed Observed => _runner.Observed;

    /// <summary>Waits until startup and liveness probes have failed so often, or the replica has ended.</summary>
    public Task FailAsync(int times) =>
        UntilAsync(observed => Volatile.Read(ref _failures) >= times || observed.State.IsFinal());

    public Task UntilAsync(Func<Observed, bool> condition) =>
        Wait.UntilAsync("the state of the replica", () => Task.FromResult(condition(Observed)));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _loop);
        _stop.Dispose();
        _runner.Dispose();
    }

    private bool Ask(ProbeKind kind)
    {
        var passes = Passes(kind);
        // Probes that follow the verdict "unhealthy" do not count, because the replica is being stopped then.
        if (!passes && kind != ProbeKind.Readiness && Observed.WhyUnhealthy() is null)
            Interlocked.Increment(ref _failures);
        return passes;
    }

    private sealed class ChosenProbe(Func<bool> ask) : IHealthProbe
    {
        public string Subject => "the check";

        public Task<(bool Passed, string Output)> AskAsync(CancellationToken cancellationToken) =>
            Task.FromResult(ask() ? (true, "") : (false, "refused"));

        public void Dispose()
        {
        }
    }
}
