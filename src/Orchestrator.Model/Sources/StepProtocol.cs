namespace Orchestrator.Model.Sources;

/// <summary>The names on which an agent and the step of `orc` that reads a checkout agree. The step reads a
/// <see cref="SourceStepOrder"/>. It writes its log or its digests to the output, and its first error to the
/// error stream.</summary>
public static class StepProtocol
{
    public const string Command = "__source-step";

    /// <summary>The first line of the output. Without it, the program has failed before it has read any file.</summary>
    public const string Greeting = "source-step 1";

    /// <summary>The directory with a socket for each server.</summary>
    public const string Sockets = "/run/orc/servers";

    /// <summary>The exit code of `orc` if no server answers.</summary>
    public const int Unreachable = 3;

    private const int MeaningLength = 32;

    /// <summary>Compares two digests of a stack. One part covers its meaning, and one its warnings. Earlier releases
    /// lack the second part, and their upgrade must deploy nothing.</summary>
    public static bool AreEqual(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
        Math.Min(one.Length, other.Length) == MeaningLength ? one.CommonPrefixLength(other) == MeaningLength
            : one.SequenceEqual(other);
}
