using System.Runtime.InteropServices;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Terminal;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Waiting;

/// <summary>Follows a run that `orc run --cluster` has started. It prints the output and returns the exit code. The
/// first interrupt stops the run, and a second one ends only the command. If the server fails, it continues with
/// another one.</summary>
/// <param name="session">The running command.</param>
/// <param name="run">The id of the run.</param>
/// <param name="removes">If true, the run is removed at the end.</param>
internal sealed class RunFollow(Session session, string run, bool removes) : IDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<string, Task> _logs = [];
    private readonly SemaphoreSlim _writing = new(1, 1);
    private string _said = "";
    private int _interrupts;
    private bool _hasGap, _isHidden;
    private string? _breakage;

    /// <summary>If set, the run is attached, and its streams take the place of its log.</summary>
    public ExecStart? Streams { get; init; }

    /// <summary>False if the run has ended before its program began.</summary>
    public bool HasRun { get; private set; }

    public async Task<int> RunAsync()
    {
        using var left = new CancellationTokenSource();
        using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => Interrupt(signal, left));
        using var ended = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => Interrupt(signal, left));
        try
        {
            var last = await WatchAsync(left.Token);
            HasRun = last.Replicas.Any(HasStarted);
            // The log of a lost replica would wait for its node.
            var lost = last.Replicas.Where(r => r.State() == ReplicaState.Orphaned || !HasStarted(r))
                .Select(r => r.Id).ToHashSet();
            await Task.WhenAll(_logs.Where(log => !lost.Contains(log.Key)).Select(log => log.Value));
            if (removes)
                await RemoveAsync();
            return CodeOf(last.Run);
        }
        catch (Exception e) when (left.IsCancellationRequested && e is OperationCanceledException or RpcException)
        {
            session.Error.WriteLine($"orc: stopped waiting for {run}, which the cluster is still stopping");
            return ExitCode.Interrupted;
        }
    }

    public void Dispose() => _writing.Dispose();

    private void Interrupt(PosixSignalContext signal, CancellationTokenSource left)
    {
        signal.Cancel = true;
        if (Interlocked.Increment(ref _interrupts) == 1)
            StopAsync().Detach();
        else
            left.Cancel();
    }

    private async Task StopAsync()
    {
        try
        {
            await session.Api.StopRunAsync(new StopRunRequest { Run = run, RequestId = Session.NewRequestId() });
        }
        catch (RpcException e)
        {
            session.Error.WriteLine($"orc: {run} could not be stopped: {Text.OneLine(e.Status.Detail)}");
        }
    }

    private async Task<WatchRunResponse> WatchAsync(CancellationToken left)
    {
        while (true)
        {
            try
            {
                using var call = session.Api.WatchRun(new WatchRunRequest { Run = run }, cancellationToken: left);
                await foreach (var picture in call.ResponseStream.ReadAllAsync(left))
                {
                    if (picture.Run is not { } service)
                        throw new RefusedException($"{run} was removed by somebody else while this command waited");
                    Show(picture, left);
                    if (service.IsEndedRun())
                        return picture;
                }
            }
            catch (RpcException e) when (ServerChannel.IsServersFault(e) && !left.IsCancellationRequested)
            {
                session.MoveOn();
            }
            await Task.Delay(s_pause, left);
        }
    }

    private void Show(WatchRunResponse picture, CancellationToken left)
    {
        var prefix = picture.Run.Spec is { Replicas: > 1 } or { Mode: ServiceMode.Global };
        foreach (var replica in picture.Replicas.Where(r => r.IsPlaced() && !_logs.ContainsKey(r.Id)))
            if (Streams is not null && replica.IsLive() && replica.State() >= ReplicaState.Ready)
                _logs[replica.Id] = AttachAsync(new ExecStart(Streams) { Replica = replica.Id }, left);
            else if (Streams is null && HasStarted(replica))
                _logs[replica.Id] = FollowAsync(replica.Id, new LogLines(session, timestamps: false, prefix), left);
        var waiting = picture.Replicas.FirstOrDefault(r => r.State() < ReplicaState.Starting && Text.Reason(r).Length > 0);
        var words = waiting is null ? "" : $"orc: {Text.Name(waiting)} is {Text.State(waiting)}: {Text.OneLine(Text.Reason(waiting))}";
        if (words.Length > 0 && words != _said)
            session.Error.WriteLine(words);
        _said = words;
    }

    private static bool HasStarted(Replica replica) => replica.Observed is { StartedMs: > 0 };

    private async Task AttachAsync(ExecStart start, CancellationToken left)
    {
        var stream = new ExecStream(session, start, stop => session.Api.Exec(cancellationToken: stop));
        try
        {
            await stream.RunAsync(left);
        }
        catch (RefusedException e)
        {
            // If the program could not start, the run tells why.
            _breakage = stream.HasBegun ? e.Message : null;
            if (stream.HasBegun)
                session.Error.WriteLine($"orc: {run} goes on without its streams: {e.Message}");
        }
        catch (RpcException e) when (!left.IsCancellationRequested)
        {
            _breakage = CallFailures.Describe(e);
            await StopAsync();
        }
        catch (IOException)
        {
            // Nobody reads the output any more, which would end a local program, too.
            await StopAsync();
            throw;
        }
    }

    private async Task FollowAsync(string replica, LogLines lines, CancellationToken left)
    {
        while (true)
        {
            try
            {
                var request = new LogsRequest { Service = replica, Follow = true, Tail = -1, SinceMs = lines.LatestMs };
                using var call = session.Api.Logs(lines.Complete(request), cancellationToken: left);
                await foreach (var message in call.ResponseStream.ReadAllAsync(left))
                    await WriteAsync(lines, message, left);
                return;
            }
            catch (RpcException e) when (ServerChannel.IsServersFault(e) && !left.IsCancellationRequested)
            {
                session.MoveOn();
                lines.Reopen(CallFailures.Describe(e));
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
            {
                session.Warn([$"{run} has started, but its output is not shown: {Text.OneLine(e.Status.Detail)}"]);
                _isHidden = true;
                return;
            }
            await Task.Delay(s_pause, left);
        }
    }

    private async Task WriteAsync(LogLines lines, LogLine message, CancellationToken left)
    {
        await _writing.WaitAsync(left);
        try
        {
            await lines.WriteAsync(LogBatch.Split(message), left);
            _hasGap |= lines.HasGap;
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task RemoveAsync()
    {
        try
        {
            await session.Api.RemoveServiceAsync(new RemoveServiceRequest { Service = run, RequestId = Session.NewRequestId() });
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            // The cluster has already removed the run, so there is nothing to do.
            return;
        }
    }

    private int CodeOf(Service ended)
    {
        var (state, code, message) = (ended.Run.State, ended.Run.ExitCode, ended.Run.Message);
        if (state == RunState.RunFailed && message != $"exit code {code}")
            session.Error.WriteLine($"orc: {run}: {Text.OneLine(message)}");
        return state switch
        {
            RunState.RunSucceeded or RunState.RunStopped when _breakage is not null => throw new RefusedException(
                $"{run} has ended, but its input or output is incomplete: {Text.OneLine(_breakage)}"),
            RunState.RunSucceeded when _hasGap => throw new RefusedException(
                $"{run} has succeeded, but its output may be incomplete; write much output into a volume, or use "
                + "`orc exec`"),
            RunState.RunSucceeded when _isHidden => throw new RefusedException(
                $"{run} has succeeded, but its output needs the right logs; --detach starts a run without it"),
            RunState.RunSucceeded => ExitCode.Done,
            RunState.RunStopped => ExitCode.Interrupted,
            _ => code > 0 ? code : _logs.Count > 0 ? ExitCode.Failed : ExitCode.NotMade,
        };
    }
}
