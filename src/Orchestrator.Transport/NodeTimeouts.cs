namespace Orchestrator.Transport;

/// <summary>The time limits of work that a server gives to a machine. The server waits longer than the machine works.
/// Otherwise the user would read that the machine does not answer, instead of its result.</summary>
public static class NodeTimeouts
{
    /// <summary>A connection that <c>orc doctor</c> tries. TCP repeats a lost SYN twice within it, so a lossy link
    /// does not look like a firewall.</summary>
    public static NodeTimeout Examination { get; } = Seconds(work: 3.5, wait: 8);

    public static NodeTimeout LogSearch { get; } = Seconds(work: 15, wait: 20);

    /// <summary>A question to a forge about its host key or its branches.</summary>
    public static NodeTimeout GitQuestion { get; } = Seconds(work: 45, wait: 120);

    public static NodeTimeout GitFetch { get; } = Seconds(work: 600, wait: 1200);

    private static NodeTimeout Seconds(double work, double wait) =>
        new NodeTimeout(TimeSpan.FromSeconds(work), TimeSpan.FromSeconds(wait));
}
