using Orchestrator.Engine.Networks;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>Creates the next observed state of a replica as a changed copy of the last one. The last one must not be
/// modified, because the code that reports it may still read it.</summary>
internal static class ObservedSteps
{
    /// <summary>Returns whether the new state may replace the known one. The state of a replica never goes back to an
    /// earlier one, so a late progress message is ignored.</summary>
    public static bool Follows(this Observed observed, Observed known) => observed.State >= known.State && !ReplicaFacts.IsFinal(known.State);

    /// <summary>Returns the output of the health check if the container must end because of it, else null.</summary>
    public static string? WhyUnhealthy(this Observed observed) => observed.Health == Model.Health.Unhealthy ? observed.Message : null;

    /// <summary>Shortens the message to the length that servers accept, because errors of programs may be very
    /// long.</summary>
    public static Observed Shortened(this Observed observed) => observed.Message.Length <= ShortText.MessageMost ? observed : observed.Saying(ShortText.Of(observed.Message));

    public static Observed At(this Observed observed, ReplicaState state)
    {
        var next = observed.Clone();
        (next.State, next.Message) = (state, "");
        return next;
    }

    public static Observed Saying(this Observed observed, string message)
    {
        var next = observed.Clone();
        next.Message = message;
        return next;
    }

    /// <summary>
    /// Returns a copy with the same readiness but with a later time than <paramref name="readinessMs"/>. The servers
    /// use the readiness with the latest time, so this one replaces the one that they know.
    /// </summary>
    public static Observed WithReadinessAfter(this Observed observed, long readinessMs)
    {
        var next = observed.Clone();
        next.ReadinessMs = readinessMs + 1;
        return next;
    }

    public static Observed With(this Observed observed, Attachment attachment)
    {
        var next = observed.Clone();
        next.Addresses.Clear();
        foreach (var (network, address) in attachment.Addresses)
            next.Addresses[network] = address.ToString();
        return next;
    }
}
