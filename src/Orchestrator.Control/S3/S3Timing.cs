using Orchestrator.Units;

namespace Orchestrator.Control.S3;

/// <summary>The times after which a request to an S3 server is repeated.</summary>
/// <param name="FirstPause">The pause after the first failure. Later pauses are longer.</param>
/// <param name="Silence">The longest time in which a request may make no progress.</param>
internal sealed record S3Timing(TimeSpan FirstPause, TimeSpan Silence)
{
    private const int MaxGrowth = 60;

    public static S3Timing Usual { get; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    public TimeSpan PauseAfter(int attempt) => new Backoff(FirstPause, FirstPause * MaxGrowth).After(attempt);
}
