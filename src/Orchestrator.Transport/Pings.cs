namespace Orchestrator.Transport;

/// <summary>Says when an HTTP/2 connection counts as dead.</summary>
/// <param name="After">The silence after which a ping is sent.</param>
/// <param name="Limit">The time for its answer.</param>
public sealed record Pings(TimeSpan After, TimeSpan Limit)
{
    /// <summary>For calls that are repeated at another server, so that a wrong verdict costs little.</summary>
    public static Pings Quick { get; } = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(4));

    /// <summary>For calls that cannot be repeated. A ping waits behind the sender's own data. TCP also doubles its
    /// pauses during a dropout, so a connection can stay silent for twice as long as the link was gone.</summary>
    public static Pings Patient { get; } = new(TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(75));
}
