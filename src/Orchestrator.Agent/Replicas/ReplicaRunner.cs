using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Containers;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Local.Health;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;
using Orchestrator.Units;

namespace Orchestrator.Agent.Replicas;

/// <summary>Brings one replica to the state that the servers want. It repeats a loop: read the facts about the replica,
/// then do the next step that follows from them.</summary>
internal sealed partial class ReplicaRunner : IDisposable
{
    private static readonly Backoff Retries = new Backoff(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(30));
    private static readonly TimeSpan s_leasePause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_ownerEnd = TimeSpan.FromSeconds(1);

    private readonly IReplicaMachine _machine;
    private readonly TimeProvider _time;
    private readonly FileTurns _files;
    private readonly SemaphoreSlim _changed = new(0, 1);
    private readonly Lock _lock = new();
    private readonly Deadline _deadline;
    private readonly ReplicaHooks _hooks;

    // Completes when the replica must stop for any reason, which ends its hooks of post_start.
    private readonly TaskCompletionSource _ending =
        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    // Cancels the preparation of the container. Do not dispose this, because it may be cancelled after the replica was
    // removed.
    private readonly CancellationTokenSource _preparing = new();
    private volatile ReplicaRecord _record;
    private Task? _waiting;
    private Task? _endOfOwner;
    private string? _killReason;
    private volatile ReplicaGoal _goal;
    private volatile string? _unhealthy;
    private volatile bool _fenced;
    private volatile bool _stopsForSuccessor;
    private volatile bool _wasGivenUp;
    private volatile bool _begins;
    private bool _released;
    private bool _monitored;
    private bool _watchesPorts;

    public ReplicaRunner(IReplicaMachine machine, TimeProvider time, FileTurns files, ReplicaRecord record)
    {
        (_machine, _time, _files, _deadline) = (machine, time, files, new(time));
        (_record, _hooks) = (record, new ReplicaHooks(machine, time));
        _goal = ReplicaFacts.GoalOf(record.Assignment);
        // An earlier agent may have found the container unhealthy and ended before it stopped the container. Stop it
        // now.
        _unhealthy = record.Observed.WhyUnhealthy();
        // Finish at once if the container ended while no agent ran, so that it is never reported as running.
        if (Facts.Next() == ReplicaStep.Finish)
            Finish();
    }

    public string Id => _record.Assignment.ReplicaId;
    public Assignment Assignment => _record.Assignment;
    public Observed Observed => _record.Observed;
    /// <summary>Only the replica of an attached run waits for it.</summary>
    public AwaitedClient Client { get; } = new AwaitedClient();

    public IContainer? Container => _machine.Find(Id);

    /// <summary>True if the cluster no longer has a record of the replica.</summary>
    public bool IsForgotten => _goal == ReplicaGoal.Remove;

    /// <summary>True if the replica runs, and has no reason to stop.</summary>
    public bool GoesOn => Observed.State == ReplicaState.Running && _goal == ReplicaGoal.Run && !MustEnd;

    /// <summary>True if a process of the replica may write to its volumes, or will start soon.</summary>
    public bool MayWrite => Container switch
    {
        { State: ContainerState.Starting or ContainerState.Running } => true,
        { State: ContainerState.Created } => _begins && !ReplicaFacts.IsFinal(Observed.State),
        { State: ContainerState.Ended } => _machine.HasProcesses(Id),
        _ => false,
    };

    /// <summary>Returns a volume that both replicas mount because they have the same slot, such as "web.1". Returns
    /// null if there is none. This looks at the containers, because a spec that an earlier release has stored does
    /// not list the image's volumes.</summary>
    public string? SharedWith(ReplicaRunner other)
    {
        var prefix = VolumeNames.SlotPrefix(Assignment.Stack, Assignment.Service, Assignment.Slot);
        return other == this || other.Assignment.ServiceId != Assignment.ServiceId || Assignment.Spec.VolumeOverlap || Container is not { } container ? null
            : container.Record.Volumes.FirstOrDefault(v => v.StartsWith(prefix, StringComparison.Ordinal) && other.Container?.Record.Volumes.Contains(v) == true);
    }

    public void Update(Assignment assignment)
    {
        lock (_lock)
        {
            _record = _record with { Assignment = assignment };
            _machine.Save(_record);
        }
        if (assignment.ReadinessMs > Observed.ReadinessMs)
            Change(known => known.WithReadinessAfter(assignment.ReadinessMs));
        if (assignment.GivenUp)
            Kill();
        SetGoal(ReplicaFacts.GoalOf(assignment));
    }

    /// <param name="wasGivenUp">True if the servers gave the replica up while they could not reach this node. Its
    /// successor may already run elsewhere.</param>
    public void Remove(bool wasGivenUp)
    {
        _wasGivenUp |= wasGivenUp;
        if (wasGivenUp && Assignment.Spec.IsFenced())
            Kill();
        SetGoal(ReplicaGoal.Remove);
    }

    /// <summary>
    /// Stops the replica, because no server has answered for too long. The servers may consider it lost and start its
    /// successor on another node.
    /// </summary>
    public void Fence()
    {
        if (_fenced || ReplicaFacts.IsFinal(Observed.State) || Container?.State is not (ContainerState.Starting or ContainerState.Running))
            return;
        _fenced = true;
        _machine.Logger.LogWarning(
            "replica {Id} is being stopped, because this node has reached no server for too long: the cluster may "
            + "start another one elsewhere, and this one must not run twice",
            Id);
        End();
    }

    /// <summary>
    /// Marks the replica as about to start. From now on, the next replica of the same slot, such as "web.1", waits
    /// until this one has ended.
    /// </summary>
    public void Begin() => _begins = true;

    /// <summary>
    /// Stops the replica without an order from the servers, because a newer replica of its slot on this node waits for
    /// the same files.
    /// </summary>
    public void StopForSuccessor()
    {
        if (_stopsForSuccessor || _goal != ReplicaGoal.Run)
            return;
        _stopsForSuccessor = true;
        _machine.Logger.LogWarning(
            "replica {Id} is being stopped, because the replica that replaces it is on this node, too, and needs the "
            + "same volume",
            Id);
        End();
    }

    /// <returns>Completes when the replica is removed.</returns>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var retry = Retries.First;
        while (true)
        {
            var step = Facts.Next();
            try
            {
                if (step == ReplicaStep.Wait)
                    await WaitAsync(cancellationToken);
                else
                    await DoAsync(step, cancellationToken);
                if (step == ReplicaStep.Remove)
                    return;
                retry = Retries.First;
            }
            catch (OperationCanceledException) when (_goal != ReplicaGoal.Run
                && !cancellationToken.IsCancellationRequested)
            {
                // The preparation was cancelled, because the servers stopped or removed the replica. Continue with the
                // next step.
            }
#pragma warning disable CA1031 // The loop must survive any failure.
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
#pragma warning restore CA1031
            {
                _machine.Logger.LogWarning("replica {Id}: {Step} failed: {Message}", Id, step, e.Message);
                if (step is ReplicaStep.Prepare or ReplicaStep.Start)
                    Fail(e);
                else
                    await Task.Delay(retry, _time, cancellationToken);
                retry = Retries.Next(retry);
            }
        }
    }

    public void Dispose() => _changed.Dispose();

    private long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    private ReplicaFacts Facts => new(Observed.State, _goal, Container?.State, MustEnd, _released)
    {
        Renews = FindRestart() is not null,
    };

    private bool MustEnd => _unhealthy is not null || _fenced || _stopsForSuccessor || _deadline.IsPassed
        || HasLostOwner || _hooks.StartFailure is not null;

    private bool HasLostOwner => EndOfOwner?.IsCompleted == true;

    private Task? EndOfOwner => _endOfOwner ??= _machine.FindEndOfOwner(Id);

    private void Fail(Exception error)
    {
        var outcome = ReplicaOutcome.OfError(Observed, error.Message, Container?.Record.Exit, Now);
        Observe(error is OwnerGoneException || HasLostOwner ? outcome.AsWithoutOwner() : outcome);
    }

    // Kills the container at once, even if it already got its stop signal, because the cluster may have started the
    // replica's successor.
    private void Kill() => Container?.Signal(Signals.Kill);

    // Ignores an order to run after an order to stop, because a stopped replica never starts again.
    private void SetGoal(ReplicaGoal goal)
    {
        lock (_lock)
        {
            if (goal <= _goal)
                return;
            _goal = goal;
        }
        CancelPreparingAsync().Detach();
        End();
    }

    private void End()
    {
        _ending.TrySetResult();
        Wake();
    }

    // Return to the caller before the cancellation. The cancelled preparation continues on this thread, and may remove
    // the replica from the ReplicaTable. The caller has locked that table and may still be reading it.
    private async Task CancelPreparingAsync()
    {
        await Task.Yield();
        _preparing.Cancel();
    }

    private void Wake()
    {
        lock (_lock)
            if (_changed.CurrentCount == 0)
                _changed.Release();
    }

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        // A wait from an earlier round may still be running, so use it again. With a new one, the old wait would
        // receive the next signal, and this loop would miss it.
        _waiting ??= AwaitChangeAsync();
        var next = AwaitContainer(cancellationToken);
        // Check again whether there is something to do. The container may have changed just before the wait began, and
        // nothing would then end the wait.
        if (Facts.Next() != ReplicaStep.Wait)
            return;
        await (next is null ? _waiting : Task.WhenAny(_waiting, next)).WaitAsync(cancellationToken);
        if (_waiting.IsCompleted)
            _waiting = null;
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Returns a task that completes when a starting container runs, or when a running one ends. Returns null
    /// if nothing but this loop itself can change the state of the container.</summary>
    private Task? AwaitContainer(CancellationToken cancellationToken)
    {
        if (Container is not { } container)
            return null;
        var state = container.State;
        if (state == ContainerState.Running)
        {
            Monitor(container, cancellationToken);
            WatchPorts(cancellationToken);
            _deadline.Keep(Assignment.Spec.Job, container, Wake, cancellationToken);
            return EndOfOwner is { } owner ? Task.WhenAny(container.Ended, owner) : container.Ended;
        }
        return state == ContainerState.Starting ? container.AwaitStartAsync(cancellationToken) : null;
    }

    private async Task AwaitChangeAsync() => await _changed.WaitAsync(CancellationToken.None);

    private Task DoAsync(ReplicaStep step, CancellationToken cancellationToken) => step switch
    {
        ReplicaStep.Prepare => PrepareAsync(cancellationToken),
        ReplicaStep.Start => StartAsync(cancellationToken),
        ReplicaStep.NoteRunning => CompleteStartAsync(cancellationToken),
        ReplicaStep.Stop => StopAsync(Container!, cancellationToken),
        ReplicaStep.Renew => RenewAsync(cancellationToken),
        ReplicaStep.Finish => FinishAsync(),
        ReplicaStep.Release => ReleaseAsync(),
        ReplicaStep.Remove => _machine.RemoveAsync(Id),
        _ => throw new InvalidOperationException($"no such step: {step}"),
    };

    private async Task PrepareAsync(CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _preparing.Token);
        Observe(Observed.At(ReplicaState.Preparing));
        var attachment = await _machine.CreateAsync(Assignment, m => Observe(Observed.Saying(m)), stop.Token);
        var ready = Observed.At(ReplicaState.Ready);
        Observe(attachment is null ? ready : ready.With(attachment));
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        await AwaitClientAsync(cancellationToken);
        await TakeFilesAsync(cancellationToken);
        var lease = await TakeLeaseAsync(cancellationToken);
        using (await _machine.TakeTurnAsync(cancellationToken))
        {
            Observe(Observed.At(ReplicaState.Starting));
            await _machine.StartAsync(Assignment, lease, cancellationToken);
        }
        if (lease is not null)
            _machine.Lease.CatchUp(lease);
        await CompleteStartAsync(cancellationToken);
    }

    // The replica gets no traffic before its hooks have succeeded. After a restart of the agent they run again.
    private async Task CompleteStartAsync(CancellationToken cancellationToken)
    {
        if (Assignment.Spec.Container.PostStart.Count > 0 && !await RunPostStartAsync(Container!, cancellationToken))
            return;
        NoteRunning();
    }

    private async Task<bool> RunPostStartAsync(IContainer container, CancellationToken cancellationToken)
    {
        Observe(Observed.At(ReplicaState.Starting).Saying("runs post_start"));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        async Task<bool> IsOverAsync() =>
            await Task.WhenAny(container.Ended, Task.Delay(s_ownerEnd, _time, stop.Token)) == container.Ended;
        var running = _hooks.AfterStartAsync(Assignment, IsOverAsync, stop.Token);
        if (await Task.WhenAny(running, _ending.Task, EndOfOwner ?? _ending.Task) == running)
        {
            await running;
            return _hooks.StartFailure is null;
        }
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return false;
    }

    private async Task AwaitClientAsync(CancellationToken cancellationToken)
    {
        if (!Assignment.AwaitsClient)
            return;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _preparing.Token);
        await Client.WaitAsync(_time, stop.Token);
    }

    private async Task TakeFilesAsync(CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _preparing.Token);
        await _files.TakeAsync(this, m => Observe(Observed.Saying(m)), stop.Token);
    }

    private async Task<ContainerLease?> TakeLeaseAsync(CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _preparing.Token);
        // The servers learn of this lease from the report of the start, but the keeper needs it before.
        if (_machine.WritesToFileServer(Assignment) && WriterLeases.IsOnlyWriter(Assignment.Spec)
            && VolumeNames.KeepsUnnamed(Assignment.Service, Assignment.Spec))
            lock (_lock)
                _record = _record with { Assignment = new Assignment(Assignment) { Spec = { HasLease = true } } };
        ContainerLease? lease;
        while (!_machine.Lease.TryTake(Assignment.Spec, out lease))
            await Task.Delay(s_leasePause, _time, stop.Token);
        // The servers may have stopped the replica during the wait for the lease. It must then not start.
        return _goal == ReplicaGoal.Run ? lease : throw new OperationCanceledException();
    }

    private void NoteRunning()
    {
        if (Container is not { Record: { Process: { } process } record })
            return;
        var running = Observed.At(ReplicaState.Running);
        (running.Pid, running.HasLease) = (process.Pid, Assignment.Spec.HasLease);
        running.StartedMs = record.StartedAtUnixMs;
        running.Health = _machine.ProbesOf(Assignment.Spec.Container)?.First ?? Model.Health.None;
        if (_machine.FindAttachment(Id) is { } attachment)
            running = running.With(attachment);
        Observe(PortReports.Begin(running, Assignment.AwaitedPorts));
    }

    private async Task StopAsync(IContainer container, CancellationToken cancellationToken)
    {
        if (Assignment.GivenUp || (_wasGivenUp && Assignment.Spec.IsFenced())
            || Assignment.Ending is { HasStopMs: true, StopMs: 0 })
        {
            await container.StopAsync(TimeSpan.Zero, cancellationToken);
            return;
        }
        if (_goal != ReplicaGoal.Run && _unhealthy is null && !_fenced)
            await _machine.DrainAsync(Assignment, () => _fenced, cancellationToken);
        var grace = await _hooks.BeforeStopAsync(Assignment, _fenced, cancellationToken);
        var handlesSignal = _machine.WatchStopAsync(Assignment, cancellationToken);
        await container.StopAsync(grace, cancellationToken);
        var reason = KillReasons.Describe(await handlesSignal);
        _killReason = KillReasons.IsAskedFor(Assignment.Spec) || Assignment.Ending?.HasStopMs == true ? null : reason;
    }

    private async Task FinishAsync()
    {
        // If a sidecar shares its owner's processes, the kernel kills it before that one has ended.
        if (EndOfOwner is { } owner && Container?.Record.Exit?.Signal == Signals.Kill && !MustEnd)
            await Task.WhenAny(owner, Task.Delay(s_ownerEnd, _time));
        if (Assignment.SharedVolumes.Count > 0)
            await _machine.UnmountAsync(Id);
        Finish();
    }

    private void Finish()
    {
        var exit = ReplicaOutcome.ExitOf(Container?.Record);
        var outcome = _deadline.Judge(ReplicaOutcome.Of(Observed, _goal, exit, _unhealthy, Now), Assignment.Spec.Job);
        outcome = _hooks.Judge(outcome, _goal).ExcuseLoss(exit, Assignment.Spec);
        if (outcome.WasKilled() && outcome.Message.Length == 0 && !HasLostOwner)
            outcome.Message = _killReason ?? "";
        outcome.NodeLackedMemory = outcome.OomKilled && !_machine.HasMetOwnLimit(Id);
        outcome.ChangedFiles.Add(_machine.FindChangedFiles(Assignment));
        // If the replica's lease is over, the process that supervises containers (`orc-runtime keeper`) may have killed
        // the container before this agent could stop it. In this case, too, the replica is reported as stopped by its
        // node.
        Observe(_fenced || _machine.Lease.IsOver(Assignment.Spec) ? outcome.AsFenced()
            : _stopsForSuccessor && _goal == ReplicaGoal.Run ? outcome.AsGivenWay()
            : HasLostOwner && _goal == ReplicaGoal.Run ? outcome.AsWithoutOwner() : outcome);
    }

    private async Task ReleaseAsync()
    {
        await _machine.ReleaseAsync(Assignment);
        _released = true;
    }

    private void WatchPorts(CancellationToken cancellationToken)
    {
        if (!_watchesPorts)
            new PortWatch(_machine, Assignment, Change, _time).RunAsync(cancellationToken).Detach();
        _watchesPorts = true;
    }

    private void Monitor(IContainer container, CancellationToken cancellationToken)
    {
        if (_monitored || _machine.ProbesOf(Assignment.Spec.Container) is not { } plan)
            return;
        _monitored = true;
        var health = new ReplicaHealth(
            container, plan, (kind, check) => _machine.ProbeOf(Assignment, kind, check),
            (kind, health, output) => NoteHealth(plan, kind, health, output), _time)
        {
            Spares = new FirstHealthWait(Assignment.Spec, () => Observed, Observe, _time).Spares,
        };
        MonitorAsync(health, cancellationToken).Detach();
    }

    private async Task MonitorAsync(ReplicaHealth health, CancellationToken cancellationToken)
    {
        try
        {
            await health.RunAsync(Observed.Health, cancellationToken);
        }
#pragma warning disable CA1031 // The monitor must survive any failure.
        catch (Exception e) when (e is not OperationCanceledException)
#pragma warning restore CA1031
        {
            _machine.Logger.LogError(e,
                "the health check of replica {Id} has stopped because of an error; restart the replica to check it "
                + "again",
                Id);
        }
        catch (OperationCanceledException)
        {
        }
    }

    private void NoteHealth(ProbePlan plan, ProbeKind kind, Model.Health health, string output)
    {
        if (ReplicaFacts.IsFinal(Observed.State))
            return;
        var changed = Change(known => plan.After(known, kind, health, output, Now));
        _unhealthy ??= changed.WhyUnhealthy();
        Wake();
    }

    // The probes and the watch of the ports run at once, and none may overwrite the result of another.
    private Observed Change(Func<Observed, Observed> change)
    {
        lock (_lock)
        {
            if (change(Observed) is var next && !next.Equals(Observed))
                Observe(next);
            return Observed;
        }
    }

    private void Observe(Observed observed)
    {
        lock (_lock)
        {
            if (!observed.Follows(Observed))
                return;
            var told = observed.State > Observed.State || observed.Health != Observed.Health
                || observed.ReadinessMs != Observed.ReadinessMs || !observed.OpenPorts.Equals(Observed.OpenPorts);
            _record = _record with { Observed = observed };
            // Save only Running and later states. A restarted agent can derive the earlier ones from the state of the
            // container.
            if (told && observed.State >= ReplicaState.Running)
                _machine.Save(_record);
            _machine.Report(Id, observed);
        }
    }
}
