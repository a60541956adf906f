using System.Runtime.InteropServices;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Terminal;
using Orchestrator.Cli.Waiting;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Cli.Composing;

/// <summary>Follows the logs for <c>orc compose up</c> until the named services have ended. Ctrl-C stops only what
/// the command has started, because others may use the cluster. A lost connection stops nothing.</summary>
internal sealed class AttachedUp(Session session, string stack, List<string> named, LogLines lines)
{
    private static readonly TimeSpan WatchPause = TimeSpan.FromSeconds(1);

    private readonly HashSet<string> _restarted = [];

    /// <summary>The services that did not run before the command.</summary>
    public required List<string> Started { get; init; }

    /// <summary>The services whose logs are followed.</summary>
    public required List<string> Shown { get; init; }

    public AbortRule? Abort { get; init; }

    /// <summary>Says how the started services end.</summary>
    public Ending? Ending { get; init; }

    public async Task<int> RunAsync(StackWait wait, CancellationToken stop)
    {
        using var interrupt = CancellationTokenSource.CreateLinkedTokenSource(stop);
        void Interrupt(PosixSignalContext signal)
        {
            // A second signal ends the command at once.
            signal.Cancel = !interrupt.IsCancellationRequested;
            interrupt.Cancel();
        }
        using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
        using var onTermination = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
        try
        {
            var exitCode = await FollowAsync(wait, interrupt.Token);
            if (!interrupt.IsCancellationRequested)
                return exitCode;
        }
        catch (Exception e) when (interrupt.IsCancellationRequested && e is OperationCanceledException or RpcException)
        {
            // The stop follows.
        }
        await StopStartedAsync();
        return ExitCode.Interrupted;
    }

    private async Task StopStartedAsync()
    {
        var project = await DeployedProject.ReadAsync(session, stack, CancellationToken.None);
        await project.Only(project.Services.Where(service => Started.Contains(service.Name)))
            .StopAsync(session, isDown: false, Ending, CancellationToken.None);
        if (project.Services.Select(each => each.Name).Except(Started).Where(project.IsActive).Any())
            session.Note("the services that ran before this command go on; `orc compose stop` stops them");
    }

    private async Task<int> FollowAsync(StackWait wait, CancellationToken interrupt)
    {
        var stacks = await session.Api.ListStacksAsync(new ListStacksRequest(), cancellationToken: interrupt);
        var sinceMs = stacks.Stacks.FirstOrDefault(each => each.Name == stack)?.UpdatedMs ?? 0;
        lines.Align(Shown);
        var logs = Shown.ConvertAll(name => (Lines: lines.CreateSibling(), Id: ServiceIds.Of(stack, name)));
        Task ReadAsync(bool follows, CancellationToken stop) => Task.WhenAll(logs.Select(log =>
            LogsCommand.OfServiceAsync(
                session, new LogsRequest { Service = log.Id, Follow = follows, Tail = -1, SinceMs = sinceMs },
                log.Lines, stop)));

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(interrupt);
        var following = ReadAsync(follows: true, ending.Token);
        var ended = Abort is null ? AwaitEndAsync(wait, ending.Token) : AbortAsync(Abort, wait, ending.Token);
        var first = await Task.WhenAny(logs.Count > 0 ? following : ended, ended);
        await ending.CancelAsync();
        await Task.WhenAll(following, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        // The last lines of a program may arrive after the news of its end.
        logs.ForEach(log => log.Lines.Rewind());
        await ReadAsync(follows: false, interrupt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await ended;
    }

    private async Task<int> AwaitEndAsync(StackWait wait, CancellationToken stop)
    {
        if (await wait.RunAsync(stop) is not ExitCode.Done and var exitCode)
            return exitCode;
        var watch = new StackWatch(session, stack);
        watch.PumpAsync(stop).Detach();
        while (true)
            if (await watch.NextAsync(WatchPause, stop) is { } state && HaveEnded(state))
                return ExitCode.Done;
    }

    // The wait only reports the starts here. If it fails without the end of a replica, nothing is left to await.
    private async Task<int> AbortAsync(AbortRule rule, StackWait wait, CancellationToken stop)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var (ended, cause, wasOver) = (AwaitEndAsync(wait, waiting.Token), (Replica?)null, false);
        await foreach (var replicas in ReplicaFeed.FollowAsync(session, stack, stop))
        {
            if ((cause = rule.FindCause(replicas)) is not null || wasOver)
                break;
            wasOver = ended.IsCompleted;
        }
        await waiting.CancelAsync();
        await ((Task)ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cause is not null)
            session.Error.WriteLine($"{Text.Name(cause)} exited with code {ReplicaFeed.ExitCodeOf(cause)}; stopping");
        await StopStartedAsync();
        return cause is null ? await ended : rule.ExitCodeOf(cause, await ReplicaFeed.ListAsync(session, stack, stop));
    }

    private bool HaveEnded(WatchStackResponse state)
    {
        var services = state.Services.Select(status => status.Service)
            .Where(service => named.Contains(service.Name) && service is { Removing: false, Stopped: false }).ToList();
        foreach (var service in services.Where(each => !each.Spec.IsJob() && !_restarted.Contains(each.Name)))
            if (state.Replicas.Any(replica => replica.ServiceId == service.Id && replica.Observed?.ExitCode == 0
                && replica.Observed.FinishedMs > 0 && replica.SpecRevision == service.SpecRevision
                && replica.Desired == DesiredState.DesiredRunning) && _restarted.Add(service.Name))
                session.Note(
                    $"service {service.Name} has ended with 0, and the cluster starts it again; give it "
                    + "`restart: \"no\"` if it must run only once");
        if (!services.TrueForAll(service => EndedServices.HasEnded(service, state.Replicas)))
            return false;
        foreach (var last in state.Replicas.Where(replica => services.Exists(
            service => (service.Id, service.SpecRevision) == (replica.ServiceId, replica.SpecRevision))))
            session.Error.WriteLine($"{Text.Name(last)} exited with code {last.Observed.ExitCode}");
        return true;
    }
}
