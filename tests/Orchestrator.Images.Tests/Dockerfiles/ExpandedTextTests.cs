using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Parsing;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

public sealed class ExpandedTextTests
{
    [Theory]
    [InlineData("ENV V{0}=$A")]
    [InlineData("LABEL l{0}=$A")]
    [InlineData("ARG V{0}=$A")]
    [InlineData("RUN true")]
    public void Many_long_values_are_refused_at_their_line(string instruction)
    {
        var doubling = string.Concat(Enumerable.Repeat("ARG A=$A$A\n", 19));
        var lines = Enumerable.Range(0, 1000).Select(i => instruction.Replace("{0}", $"{i}", StringComparison.Ordinal));
        var text = $"FROM scratch\nARG A=x\n{doubling}{string.Join('\n', lines)}\n";
        var plan = BuildPlan.Create(Dockerfile.Parse(text, "Dockerfile"), new BuildSettings());
        var stage = plan.Begin(plan.Target, null);
        var error = Assert.Throws<DockerfileException>(() =>
        {
            while (stage.Next() is not null)
            {
            }
        });
        Assert.StartsWith("Dockerfile:", error.Message, StringComparison.Ordinal);
        Assert.InRange(error.Line, 30, 60);
        Assert.Contains("whether a variable contains itself", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ARG B=${A//x/$A}", 1), InlineData("EXPOSE 1-65535", 100), InlineData("WORKDIR a", 100)]
    [InlineData("EXPOSE 1-65535 1-65535 1-65535 1-65535", 1)]
    public void Short_instructions_that_make_long_texts_are_refused(string instruction, int count)
    {
        var doubling = string.Concat(Enumerable.Repeat("ARG A=$A$A\n", 19));
        var text = $"FROM scratch\nARG A=x\n{doubling}WORKDIR /$A\n"
            + string.Join('\n', Enumerable.Repeat(instruction, count));
        var plan = BuildPlan.Create(Dockerfile.Parse(text, "Dockerfile"), new BuildSettings());
        var stage = plan.Begin(plan.Target, null);

        var error = Assert.Throws<DockerfileException>(() =>
        {
            while (stage.Next() is not null)
            {
            }
        });

        Assert.InRange(error.Line, 23, 60);
    }

    [Fact]
    public void Global_arguments_count_too()
    {
        var doubling = string.Concat(Enumerable.Repeat("ARG A=$A$A\n", 19));
        var lines = string.Concat(Enumerable.Range(0, 1000).Select(i => $"ARG V{i}=$A\n"));
        var file = Dockerfile.Parse($"ARG A=x\n{doubling}{lines}FROM scratch\n", "Dockerfile");
        var error = Assert.Throws<DockerfileException>(() => BuildPlan.Create(file, new BuildSettings()));
        Assert.InRange(error.Line, 30, 60);
    }
}
