using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class CompletionTests
{
    [Theory]
    [InlineData("app", "apply")]
    [InlineData("node a", "activate add")]
    [InlineData("node add --s", "--server")]
    [InlineData("node drain ", "one two")]
    [InlineData("ps --node t", "two")]
    [InlineData("ps -o ", "json table")]
    [InlineData("exec sh", "shop/web")]
    [InlineData("exec web ", "")]
    [InlineData("stack rm ", "shop")]
    [InlineData("apply -f ", "")]
    [InlineData("completion f", "fish")]
    public async Task The_last_word_is_completed(string line, string words)
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Nodes.AddRange([new() { Hostname = "one" }, new() { Hostname = "two" }, new() { Hostname = "$(x)" }]);
        cluster.Services.Add(new() { Service = new() { Stack = "shop", Name = "web" } });

        var (exitCode, output, error) = await cluster.OrcAsync(["__complete", .. line.Split(' ')]);

        Assert.Equal((0, words, ""), (exitCode, output.Replace('\n', ' ').Trim(), error));
    }

    [Theory, Slow(Part.Peers)]
    [InlineData("bash", "source <(orc completion bash); "
        + "COMP_LINE='orc node a' COMP_POINT=10; _orc; echo ${COMPREPLY[*]}")]
    [InlineData("zsh", "compdef() {}; compadd() { echo $found }; "
        + "source <(orc completion zsh); words=(orc node a) CURRENT=3; _orc")]
    [InlineData("fish", "orc completion fish | source; echo (complete -C 'orc node a')")]
    public async Task The_script_works_in_its_shell(string shell, string script)
    {
        var path = new Dictionary<string, string> { ["PATH"] = $"{SourceTree.Programs}:/usr/bin:/bin" };
        Assert.Equal("activate add\n", (await TestCommands.RunAsync(shell, ["-c", script], path)).Succeeded());
    }
}
