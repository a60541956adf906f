using System.Threading.Tasks.Sources;

namespace Orchestrator.Linux;

/// <summary>A write that waits until its loop has handled the present events. The loop then sends for all sockets in a
/// row. So the kernel's code stays in the processor's caches, and a receiver wakes once for several messages.</summary>
internal sealed class BatchedWrite(LoopSocket socket) : IValueTaskSource<bool>
{
    private ManualResetValueTaskSourceCore<bool> _result;
    private ReadOnlyMemory<byte> _data;
    private ValueTask<bool> _writing;

    public ValueTask<bool> Begin(ReadOnlyMemory<byte> data)
    {
        _data = data;
        _result.Reset();
        return new ValueTask<bool>(this, _result.Version);
    }

#pragma warning disable CA2012 // The loop calls Finish once, which takes the result.
    public void Send() => (_writing, _data) = (socket.WriteNowAsync(_data), default);
#pragma warning restore CA2012

    /// <summary>Lets the caller continue as soon as all data is sent.</summary>
    public void Finish()
    {
        if (_writing.IsCompleted)
            Complete();
        else
            _writing.GetAwaiter().UnsafeOnCompleted(Complete);
    }

    bool IValueTaskSource<bool>.GetResult(short token) => _result.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _result.OnCompleted(continuation, state, token, flags);

    private void Complete() => _result.SetResult(_writing.Result);
}
