namespace Orchestrator.Linux;

/// <summary>The layout of the kernel's <c>struct epoll_event</c>: the events, then 64 bits for the program.</summary>
internal static class EpollEvent
{
    /// <summary>The offset of the value that the program has chosen for the descriptor.</summary>
    public static readonly int Data = ThisKernel.Abi.EpollDataOffset;

    public static readonly int Size = Data + sizeof(long);
}
