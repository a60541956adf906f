namespace Orchestrator.Linux;

/// <summary>Returns unused memory to the kernel after a busy time. .NET collects only while a program allocates, so an
/// idle daemon would keep the memory of its busiest moment.</summary>
public sealed class IdleMemory
{
    // A full collection stops all threads. With a larger heap, that pause could cost a server its leadership.
    private const long LargestHeapBytes = 48 << 20;
    private const long QuietBytes = 4 << 20, WorthwhileBytes = 32 << 20;
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);

    private long _atLastCheck, _atLastReturn = -WorthwhileBytes;

    /// <summary>Watches this process until the result is disposed.</summary>
    public static IDisposable Watch()
    {
        NativeHeap.LimitFreeMemory();
        var memory = new IdleMemory();
        return new Timer(_ => memory.ReturnIfDue(), null, s_period, s_period);
    }

    /// <summary>Decides once for each period.</summary>
    /// <param name="allocatedBytes">All that the process has allocated since its start.</param>
    internal bool IsDue(long allocatedBytes, long heapBytes)
    {
        var isQuiet = allocatedBytes - _atLastCheck < QuietBytes;
        _atLastCheck = allocatedBytes;
        if (!isQuiet || heapBytes > LargestHeapBytes || allocatedBytes - _atLastReturn < WorthwhileBytes)
            return false;
        _atLastReturn = allocatedBytes;
        return true;
    }

    private void ReturnIfDue()
    {
        if (!IsDue(GC.GetTotalAllocatedBytes(), GC.GetTotalMemory(forceFullCollection: false)))
            return;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        // Finalizers free the native parts of certificates and connections.
        GC.WaitForPendingFinalizers();
        NativeHeap.Trim();
    }
}
