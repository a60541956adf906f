using Orchestrator.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

/// <summary>The tools of the tests that run at several levels of isolation.</summary>
internal static class IsolatedLab
{
    public static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static void Require(IsolationLevel level) => Assert.SkipWhen(
        level == IsolationLevel.Sandbox && !File.Exists(Path.Combine(SourceTree.Root, ".cache/runsc/runsc")),
        "needs runsc: scripts/runsc.sh");

    public static ContainerOptions At(this EngineLab lab, IsolationLevel level, string script = "sleep 1000")
    {
        Require(level);
        return lab.Shell(script) with { Isolation = level };
    }

    public static async Task<string> AskAsync(this EngineLab lab, Container container, string script) =>
        (await lab.ExecAsync(container, new ExecOptions(["sh", "-c", script]))).Output;

    public static async Task<(int Code, string Output)> ExecAsync(
        this EngineLab lab, Container container, ExecOptions options)
    {
        await using var session = lab.Engine.Exec(container, options);
        using var output = new StreamReader(session.Output);
        using var errors = new StreamReader(session.Error);
        var texts = await Task.WhenAll(output.ReadToEndAsync(Stop), errors.ReadToEndAsync(Stop))
            .WaitAsync(Wait.Limit, Stop);
        return (await session.WaitAsync(Stop), Words(string.Concat(texts)));
    }

    public static string Words(string text) =>
        string.Join(' ', text.Split([' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries));

    public static Task<ContainerExit> EndAsync(this Container container) => container.Ended.WaitAsync(Wait.Limit, Stop);
}
