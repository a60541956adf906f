using System.Runtime.InteropServices;

namespace Orchestrator.Linux;

/// <summary>The heap of the C library, which OpenSSL, SQLite and libnftables use.</summary>
public static class NativeHeap
{
    private const int TrimThreshold = -1, MapThreshold = -3, ThresholdBytes = 256 << 10;

    /// <summary>Limits the free memory that each thread keeps. By default, one large block raises that limit for good.
    /// </summary>
    public static void LimitFreeMemory()
    {
        _ = mallopt(TrimThreshold, ThresholdBytes);
        _ = mallopt(MapThreshold, ThresholdBytes);
    }

    /// <summary>Returns free pages to the kernel.</summary>
    public static void Trim() => _ = malloc_trim(0);

    [DllImport("libc")] private static extern int mallopt(int parameter, int value);
    [DllImport("libc")] private static extern int malloc_trim(nuint pad);
}
