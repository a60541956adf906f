namespace Orchestrator.Transport;

/// <summary>The header in which each gRPC call and each answer names the release of its sender.</summary>
public static class ReleaseHeader
{
    public const string Name = "x-orc-release";

    // Releases 0.2.0 to 0.7.0 send only this header, and all with the same value.
    private const string FormerName = "x-orc-protocol", LastWithFormerName = "0.7.0";

    /// <summary>
    /// Returns the newest release that the sender can have, or null if it has none, like a client of another project.
    /// </summary>
    /// <param name="find">Returns the value of a header, or null.</param>
    public static string? Read(Func<string, string?> find) =>
        // A server that forwards a call puts its own release before that of the leader.
        find(Name)?.Split(',')[0] ?? (find(FormerName) is null ? null : LastWithFormerName);
}
