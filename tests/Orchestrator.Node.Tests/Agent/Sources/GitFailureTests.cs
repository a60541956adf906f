using Orchestrator.Agent.Sources;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

public sealed class GitFailureTests
{
    [Theory]
    [InlineData("git@git.corp.internal: Permission denied (publickey).", GitProblemKind.Denied)]
    [InlineData("Gitea: Internal Server Error", GitProblemKind.Unreachable)]
    public void The_name_of_a_host_does_not_hide_a_refused_key(string error, GitProblemKind kind)
    {
        const string Address = "git@git.corp.internal:acme/shop.git";
        var result = new SandboxResult(128, $"{error}\nfatal: Could not read from remote repository.\n");

        Assert.Equal(kind, new GitFailures(GitUrl.Parse(Address)!, Address, "n1").FindRemote(result)?.Problem.Kind);
    }
}
