using Microsoft.Win32.SafeHandles;
using Orchestrator.Keeping;
using Orchestrator.Linux;

namespace Orchestrator.Runtime.Keeping;

/// <summary>
/// The keeper's descriptors for the streams of a container; null for streams that it does not have. <c>Output</c> is a
/// FIFO that is open in both directions, or the master side of the terminal.
/// </summary>
internal sealed record ContainerDescriptors(SafeFileHandle? Output, SafeFileHandle? Errors, SafeFileHandle? Input, bool HasTerminal);

/// <summary>
/// A container that the keeper (<c>orc-runtime keeper</c>) supervises, from the request to start it until its end is
/// recorded.
/// </summary>
internal sealed class KeptContainer(Keeper keeper, StartRequest request)
{
    /// <summary>The largest number of reads from the container's output after its first process has ended. Other
    /// processes of the container could otherwise write forever and delay the report of its end.</summary>
    private const int DrainReadsMax = 1024;

    /// <summary>
    /// After the container's end, its last log lines must be written within this time. If the disk hangs for longer,
    /// the lines are lost, so that the end can be reported.
    /// </summary>
    private const long DrainMs = 2000;

    private List<KeeperConnection>? _attached;
    private ContainerStream? _output, _errors;
    private ContainerInput? _input;
    private ExitStatus _status;
    private int _drainReads = DrainReadsMax;
    private long _leaseFromMs = request.LeaseFromMs;
    private bool _waitsForLog, _isClosing, _isFinished, _isStopping;

    public StartRequest Request { get; } = request;

    public string Id => Request.Id;

    public ContainerLog Log { get; } = new(new LogFile(request.Log, request.LogBytesMax, request.LogFilesMax), keeper.LogWriter);

    /// <summary>Null until the container's first process runs.</summary>
    public RunningProcess? Process { get; private set; }

    /// <summary>
    /// The container's process, if an earlier keeper started it; otherwise null. It is not a child of this keeper, so a
    /// pidfd reports its end.
    /// </summary>
    public AdoptedProcess? Adopted { get; private set; }

    public string CgroupPath { get; set; } = "";

    public ContainerDescriptors? Descriptors { get; private set; }

    /// <summary>
    /// The latest time to report the container's end, even if the disk hangs. It uses the clock of
    /// Environment.TickCount64, and is 0 while the container runs.
    /// </summary>
    public long EndsAt { get; private set; }

    /// <summary>
    /// The request that started the container, with the present start of its lease, which changes with each renewal. If
    /// the keeper replaces its program, the new program gets this request.
    /// </summary>
    public StartRequest RequestNow => Request.LeaseMs > 0 ? Request with { LeaseFromMs = _leaseFromMs } : Request;

    /// <summary>
    /// The time when the container's lease ends, by the <see cref="BootClock"/>. The keeper then kills the container,
    /// unless the engine has renewed the lease. It is the largest number for a container without a lease.
    /// </summary>
    public long LeaseEndsMs => Request.LeaseMs > 0 ? _leaseFromMs + Request.LeaseMs : long.MaxValue;

    /// <summary>
    /// The time at which the container gets its stop signal. The keeper kills it at the end of the lease, so a
    /// container with a grace period gets the signal earlier.
    /// </summary>
    public long StopsAtMs => Request.GraceMs > 0 ? LeaseEndsMs - Request.GraceMs : LeaseEndsMs;

    /// <summary>
    /// True if the container's lease has ended without a renewal, so that the container must be killed. This may happen
    /// while it is still being started.
    /// </summary>
    public bool HasLapsed { get; private set; }

    /// <summary>The end of the pause for a copy, by the <see cref="BootClock"/>. It is 0 without one.</summary>
    public long ThawsAtMs { get; set; }

    public ReadOnlySpan<byte> PendingOutput => _output is null ? [] : _output.Lines.Pending;

    public ReadOnlySpan<byte> PendingErrors => _errors is null ? [] : _errors.Lines.Pending;

    public void BecomeRunning(RunningProcess process, ContainerDescriptors descriptors)
    {
        Process = process;
        Descriptors = descriptors;
        if (descriptors.Output is { } output)
            _output = new ContainerStream(this, output, MessageKind.Output, keeper.Loop);
        if (descriptors.Errors is { } errors)
            _errors = new ContainerStream(this, errors, MessageKind.Errors, keeper.Loop);
        if (descriptors.Input is { } input)
            _input = new ContainerInput(input, descriptors.HasTerminal, keeper.Loop);
        _output?.Resume();
        _errors?.Resume();
    }

    public void Adopt(SafeFileHandle pidFd)
    {
        Adopted = new AdoptedProcess(pidFd, this, keeper.Loop);
        keeper.Loop.Watch(Adopted, PollEvents.Readable);
    }

    public void Renew(long fromMs)
    {
        if (!HasLapsed)
            _leaseFromMs = Math.Max(_leaseFromMs, fromMs);
    }

    public void Lapse()
    {
        HasLapsed = true;
        Signal(Signals.Kill);
    }

    /// <summary>
    /// Sends the stop signal only once, because some programs end without saving their work when they get a second one.
    /// </summary>
    public void RequestStop()
    {
        if (_isStopping || Process is null)
            return;
        _isStopping = true;
        Signal(Request.StopSignal);
    }

    /// <summary>Restores unfinished lines of output that the keeper had read before its program was replaced.</summary>
    public void Continue(ReadOnlySpan<byte> output, ReadOnlySpan<byte> errors)
    {
        _output?.Lines.Take(output, DateTime.UtcNow);
        _errors?.Lines.Take(errors, DateTime.UtcNow);
    }

    public void Attach(KeeperConnection client) => (_attached ??= []).Add(client);

    public void Detach(KeeperConnection client, bool gaveInput)
    {
        _attached?.Remove(client);
        if (gaveInput && Request.Input == InputMode.UntilDetach && Descriptors?.HasTerminal != true)
            _input?.Close();
    }

    /// <summary>Sends output to the attached clients. A slow client misses it, unless it is lossless.</summary>
    public void Pass(MessageKind kind, ReadOnlySpan<byte> said)
    {
        for (var i = 0; _attached is not null && i < _attached.Count; i++)
            _attached[i].SendOutput(kind, said);
    }

    public bool TryWaitForClient() => _attached?.Exists(client => client.TryHoldOutput()) ?? false;

    public void ResumeOutput()
    {
        if (EndsAt > 0)
            return;
        _output?.Resume();
        _errors?.Resume();
    }

    public void TakeInput(ReadOnlySpan<byte> bytes, KeeperConnection sender) => _input?.Write(bytes, sender);

    public void EndInput() => _input?.End();

    public void Resize(int columns, int rows)
    {
        if (Descriptors is { HasTerminal: true, Output: { IsClosed: false } master })
            Terminals.Resize(master.Number(), new TerminalSize((ushort)rows, (ushort)columns));
    }

    public void WaitForLog()
    {
        if (!_waitsForLog)
            keeper.WaitForLog(this);
        _waitsForLog = true;
    }

    /// <summary>
    /// Reads the container's output again when its log has room. Returns false if the log is full again, so that the
    /// container must still wait.
    /// </summary>
    public bool ResumeAfterLog()
    {
        if (EndsAt == 0 && !Log.HasRoom)
            return false;
        _waitsForLog = false;
        if (EndsAt == 0)
        {
            _output?.Resume();
            _errors?.Resume();
        }
        else
            Drain();
        return !_waitsForLog;
    }

    /// <summary>
    /// Records that the container's first process has ended, and reads the output that it has left in its pipes.
    /// </summary>
    public void End(ExitStatus status)
    {
        _status = status;
        EndsAt = Environment.TickCount64 + DrainMs;
        _input?.Close();
        Drain();
    }

    /// <summary>
    /// Reports the container's end now, and does not wait for output that was not read or logged yet.
    /// </summary>
    public void Finish()
    {
        if (_isFinished)
            return;
        _isFinished = true;
        _output?.Close();
        _errors?.Close();
        Adopted?.Close();
        keeper.Finish(this, _status);
        foreach (var client in _attached?.ToArray() ?? [])
            client.EndOfContainer();
    }

    private void Signal(int signal)
    {
        if (Process is not { } process || EndsAt > 0)
            return;
        if (Adopted is { } adopted)
            adopted.Signal(signal);
        else
            Processes.SignalChild(process.Pid, signal);
    }

    private void Drain()
    {
        if (_output?.Drain(ref _drainReads) == false || _errors?.Drain(ref _drainReads) == false)
        {
            WaitForLog();
            return;
        }
        _output?.Lines.Finish(DateTime.UtcNow);
        _errors?.Lines.Finish(DateTime.UtcNow);
        Log.Flush();
        if (Log.IsClosed || !Log.IsUsed)
            Finish();
        else
            CloseLog();
    }

    private void CloseLog()
    {
        if (!_isClosing)
            Log.Close();
        _isClosing = true;
        WaitForLog();
    }
}
