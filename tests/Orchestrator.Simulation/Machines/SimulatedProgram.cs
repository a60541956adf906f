using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Machines;

/// <summary>The behaviour of a container's program. The image's name before the version selects it, as in
/// "crash:1".</summary>
internal static class SimulatedProgram
{
    /// <summary>Runs and stays healthy.</summary>
    public const string Good = "web";

    /// <summary>Exits with an error soon after the start.</summary>
    public const string Crashing = "crash";

    /// <summary>Exits with an error after it has run long enough to reset the back-off.</summary>
    public const string Failing = "fail";

    /// <summary>Exits successfully when its work is done.</summary>
    public const string Finishing = "once";

    /// <summary>Runs, but never passes its health check.</summary>
    public const string Sick = "sick";

    /// <summary>Is in no registry, so it cannot be pulled.</summary>
    public const string Missing = "missing";

    /// <summary>Runs well, but listens only after some seconds.</summary>
    public const string Slow = "slow";

    /// <summary>Listens, and exits with an error after some seconds.</summary>
    public const string Late = "late";

    /// <summary>The kinds of all stories. Only `ReleaseStory` has the other two.</summary>
    public static IReadOnlyList<string> Kinds { get; } = [Good, Crashing, Failing, Finishing, Sick, Missing];

    public static string KindOf(string image) => image[..image.IndexOf(':', StringComparison.Ordinal)];

    public static string Image(string kind, int version) => $"{kind}:{version}";

    /// <summary>Returns the time until the program exits, and its exit code. Null: it never exits.</summary>
    public static (long AfterMs, int ExitCode)? End(string image, Dice dice) => KindOf(image) switch
    {
        Crashing => (dice.Between(20, 600), 1),
        Late => (dice.Between(500, 4000), 1),
        Failing => (dice.Between(31_000, 40_000), 3),
        Finishing => (dice.Between(200, 2000), 0),
        _ => null,
    };

    public static long ListensAfterMs(string image) => KindOf(image) == Slow ? 3000 : 200;

    public static bool IsHealthy(string image) => KindOf(image) != Sick;
}
