using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Parsing;
using Xunit;

namespace Orchestrator.Tests.Docs;

public sealed class DockerfileExampleTests
{
    /// <summary>An example may be only a part of a Dockerfile, so a base image stands before it.</summary>
    [Fact]
    public void Every_dockerfile_is_valid()
    {
        foreach (var example in Manual.Examples.Where(e => e.Language == "dockerfile"))
            BuildPlan.Create(Dockerfile.Parse("FROM base\n" + example.Text, $"{example}"), new BuildSettings());
    }
}
