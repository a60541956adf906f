using Orchestrator.Model;

namespace Orchestrator.Agent.Sources;

/// <summary>Ends a call with a problem in its answer.</summary>
internal sealed class GitProblemException(GitProblemKind kind, string message, string detail = "") : Exception(message)
{
    public GitProblem Problem { get; } = new GitProblem { Kind = kind, Message = message, Detail = detail };

    public static GitProblemException BadCommit(string reason) =>
        new GitProblemException(GitProblemKind.BadCommit, $"the commit {reason}");
}
