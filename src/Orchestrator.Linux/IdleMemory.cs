namespace Orchestrator.Linux;

/// <summary>Returns unused memory to the kernel after a busy time. .NET collects only while a program allocates, so an
/// idle daemon would keep the memory of its busiest moment.</summary>
public sealed class IdleMemory
{
    /// <summary>The variable that lets a child begin with a small young generation, which grows with its load. The size
    /// is hexadecimal.</summary>
    public const string SmallStart = "DOTNET_GCgen0size=200000";

    // A full collection stops all threads. With a larger heap, that pause could cost a server its leadership.
    private const long LargestHeapBytes = 48 << 20;
    private const long QuietBytes = 4 << 20, WorthwhileBytes = 32 << 20, MaxIdleYoungBytes = 4 << 20;
    private const long MinBusyBytes = 16 << 20, SmallYoungBytes = 1 << 20;
    private const int ChecksInPeriod = 5;
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);

    private long _checks, _atLastCheck, _atLastReturn = -WorthwhileBytes;
    private bool _wasBusy;

    /// <summary>Watches this process until the result is disposed.</summary>
    public static IDisposable Watch()
    {
        NativeHeap.LimitFreeMemory();
        var memory = new IdleMemory();
        return Tick.Every(s_period / ChecksInPeriod, memory.Check);
    }

    /// <summary>Decides once for each period.</summary>
    /// <param name="allocatedBytes">All that the process has allocated since its start.</param>
    /// <param name="heapBytes">All that has survived the last collection.</param>
    /// <param name="youngBytes">All that was allocated since then. A busy time leaves much room for it.</param>
    internal bool IsDue(long allocatedBytes, long heapBytes, long youngBytes = 0)
    {
        var recentBytes = allocatedBytes - _atLastCheck;
        _wasBusy |= recentBytes >= MinBusyBytes;
        // A daemon with many replicas always allocates a little, so the end of a busy time must be enough.
        var isQuiet = recentBytes < (_wasBusy ? MinBusyBytes : QuietBytes);
        _atLastCheck = allocatedBytes;
        var isWorthwhile = allocatedBytes - _atLastReturn >= WorthwhileBytes || youngBytes > MaxIdleYoungBytes;
        if (!isQuiet || heapBytes > LargestHeapBytes || !isWorthwhile)
            return false;
        _atLastReturn = allocatedBytes;
        _wasBusy = false;
        return true;
    }

    // A quiet process that collects early uses the same pages again, and leaves the rest of its young generation alone.
    private void Check()
    {
        var last = GC.GetGCMemoryInfo();
        var survivedBytes = last.HeapSizeBytes - last.FragmentedBytes;
        var youngBytes = GC.GetTotalMemory(false) - survivedBytes;
        if (++_checks % ChecksInPeriod == 0 && IsDue(GC.GetTotalAllocatedBytes(), survivedBytes, youngBytes))
            ReturnAll();
        else if (youngBytes > SmallYoungBytes)
            GC.Collect(0);
    }

    private static void ReturnAll()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        // Only a collection that finds the young generation empty makes it small at once.
        GC.Collect(0);
        // Finalizers free the native parts of certificates and connections.
        GC.WaitForPendingFinalizers();
        NativeHeap.Trim();
    }
}
