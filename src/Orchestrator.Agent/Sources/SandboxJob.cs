using Orchestrator.Linux.Confining;

namespace Orchestrator.Agent.Sources;

/// <param name="Program">The path of the program within the sandbox.</param>
internal sealed record SandboxJob(string Program, IReadOnlyList<string> Arguments, Isolation Isolation)
{
    public IReadOnlyList<string> Variables { get; init; } = [];

    public ReadOnlyMemory<byte> Input { get; init; }

    /// <summary>A time limit besides that of the whole call.</summary>
    public TimeSpan Limit { get; init; } = Timeout.InfiniteTimeSpan;
}
