namespace Orchestrator.Agent.Sources;

/// <summary>Git has failed in a way that a damaged copy of the repository would explain.</summary>
/// <param name="otherwise">The problem if the copy was new.</param>
internal sealed class DamagedCopyException(GitProblemException otherwise) : Exception(otherwise.Message)
{
    public GitProblemException Otherwise => otherwise;

    public static DamagedCopyException Because(string reason) =>
        new DamagedCopyException(GitProblemException.BadCommit($"cannot be checked out: {reason}"));
}
