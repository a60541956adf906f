namespace Orchestrator.Model.Sleeping;

/// <summary>Decides how long a command waits in a replica that has just woken. Nobody knows which port the command
/// will call, and a worker may never listen.</summary>
public static class CommandDelay
{
    public const long GuessMs = 10_000;

    /// <param name="known">The ports that the service or its image names.</param>
    /// <param name="open">The ports on which the replica listens for others.</param>
    /// <param name="ageMs">The time since the start of the replica.</param>
    /// <param name="timeoutMs">The longest time that a client waits for the service.</param>
    public static bool IsOver(IReadOnlyCollection<int> known, IReadOnlyCollection<int> open, long ageMs, long timeoutMs)
    {
        if (ageMs >= timeoutMs || (open.Count > 0 && known.All(open.Contains)))
            return true;
        return ageMs >= GuessMs && (known.Count == 0 || open.Count > 0);
    }
}
