namespace Orchestrator.Agent.Sources;

/// <param name="Code">The exit code, or 128 plus the number of a signal.</param>
/// <param name="Errors">The beginning and the end of the error stream.</param>
internal sealed record SandboxResult(int Code, string Errors)
{
    public bool IsLate { get; init; }

    public bool IsOutOfMemory { get; init; }

    /// <summary>The output, unless the caller has read it as a stream.</summary>
    public byte[] Output { get; init; } = [];

    /// <summary>True if the process was killed because its output exceeded the limit.</summary>
    public bool IsTooLong { get; init; }

    public bool Says(params string[] texts) => texts.Any(t => Errors.Contains(t, StringComparison.OrdinalIgnoreCase));
}
