namespace Orchestrator.Model.Status;

/// <summary>The time that a command has waited for a stack, and the failures that it has seen meanwhile.</summary>
/// <param name="Waited">The time since the change, or since the last job was complete, because services that depend on
/// the job start only then.</param>
/// <param name="Failures">The number of failed replicas of each job.</param>
public sealed record WaitSoFar(TimeSpan Waited, IReadOnlyDictionary<string, int> Failures)
{
    /// <summary>The time after which the command fails because of a crash loop or a lack of free resources. Before
    /// that, it continues to wait, because a dependency may still be starting.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    public bool IsLong => Waited >= s_patience;
}
