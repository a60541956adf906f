namespace Orchestrator.Model.Doctor;

/// <summary>A credential with an end.</summary>
/// <param name="Name">The name of the credential in messages, such as "token shop-ci".</param>
public sealed record Expiry(string Name, long CreatedMs, long EndMs, string Remedy)
{
    public const long WarningMs = 14 * 86_400_000L;

    /// <summary>The only stack on which it has rights, or empty.</summary>
    public string Stack { get; init; } = "";

    /// <summary>True if the cluster goes on using it, so that its end is never intended.</summary>
    public bool IsNeeded { get; init; }

    /// <summary>Tells the dashboard where it is renewed.</summary>
    public RemedyKind Place { get; init; }

    public bool IsOver { get; init; }

    public string Problem =>
        $"{Name} {(IsOver ? "has expired" : "expires")} on {DateTimeOffset.FromUnixTimeMilliseconds(EndMs):u}";

    /// <summary>Returns whether a warning is due. A short-lived credential gets none, because its end is intended.
    /// </summary>
    public bool IsNear(long nowMs) => IsNeeded ? EndMs - nowMs <= WarningMs : EndMs - CreatedMs > WarningMs
        && nowMs < EndMs && EndMs - nowMs <= Math.Min(WarningMs, (EndMs - CreatedMs) / 2);

    public Finding ToFinding() => new Finding
    {
        Subject = Expiries.Subject, Part = $"{Name} {CreatedMs}", Stack = Stack, Problem = Problem, Remedy = Remedy,
        RemedyKind = Place,
    };
}
