namespace Orchestrator.Execution;

/// <summary>Work that runs in the background until its token is cancelled, or until it is done.</summary>
/// <param name="Name">A few words for users. It is a label of a metric, so it must not depend on the state.</param>
/// <param name="Run">Is called again after a failure, so it must be able to begin anew.</param>
public sealed record BackgroundLoop(string Name, Func<CancellationToken, Task> Run)
{
    /// <summary>Tells loops of one name apart, such as "source infra".</summary>
    public string Subject { get; init; } = "";

    /// <summary>True if the other loops of its group must not go on without it.</summary>
    public bool IsVital { get; private init; }

    public string Title => Subject.Length == 0 ? $"\"{Name}\"" : $"\"{Name}\" of {Subject}";

    public static BackgroundLoop Vital(string name, Func<CancellationToken, Task> run) =>
        new BackgroundLoop(name, run) { IsVital = true };
}
