using Orchestrator.Transport;

namespace Orchestrator.Agent.Sources;

/// <summary>The limits for one source. Those of a commit include its submodules.</summary>
internal sealed record SourceLimits
{
    public long FetchBytes { get; init; } = 256L << 20;

    public long CheckoutBytes { get; init; } = 512L << 20;

    /// <summary>The number of files, links and directories of a commit.</summary>
    public int Files { get; init; } = 100_000;

    public int Submodules { get; init; } = 50;

    public int Refs { get; init; } = 20_000;

    /// <summary>The size of the list of refs.</summary>
    public long RefsBytes => Refs * 400L;

    public int EncryptedFiles { get; init; } = 1000;

    public long EncryptedBytes { get; init; } = 64L << 20;

    public int LogChars { get; init; } = 1 << 20;

    public TimeSpan Poll { get; init; } = NodeTimeouts.GitQuestion.Work;

    public TimeSpan Read { get; init; } = NodeTimeouts.GitFetch.Work;

    /// <summary>The time for a deployment with its builds. The source's own time for the wait is added.</summary>
    public TimeSpan Deploy { get; init; } = TimeSpan.FromHours(2);

    public TimeSpan UnusedCheckout { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan UnusedCopy { get; init; } = TimeSpan.FromDays(7);
}
