namespace Orchestrator.Http.Messages;

/// <summary>
/// Buffers of one size for requests. Each thread keeps its own unused buffers, because .NET's shared pool keeps too few
/// for hundreds of requests at a time.
/// </summary>
internal static class SmallBuffers
{
    public const int Size = 4096;

    private const int KeptMax = 512;

    [ThreadStatic]
    private static Stack<byte[]>? t_kept;

    public static byte[] Rent() =>
        t_kept is not null && t_kept.TryPop(out var kept) ? kept : GC.AllocateUninitializedArray<byte>(Size);

    /// <param name="buffer">A buffer of <see cref="Size"/> bytes that the caller no longer uses.</param>
    public static void Return(byte[] buffer)
    {
        t_kept ??= new Stack<byte[]>();
        if (t_kept.Count < KeptMax)
            t_kept.Push(buffer);
    }
}
