using Orchestrator.Engine;
using Orchestrator.Tests.Engine.Building;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Builds each case with real containers, and compares the files of its new layers with the expected ones.
/// ORC_GOLDEN=rewrite writes them anew; then review the difference.</summary>
[AfterGate]
public sealed class BuiltCaseTests
{
    [Fact]
    public async Task Each_case_makes_the_expected_files()
    {
        await using var lab = await BuilderLab.OpenAsync();
        await lab.MakeCaseBaseAsync();
        var differences = new List<string>();
        foreach (var @case in DockerfileCase.All.Select(n => new DockerfileCase(n)))
            if (await CompareAsync(lab, @case) is { } difference)
                differences.Add($"{@case.Name}: {difference}");
        Assert.Empty(differences);
    }

    private static async Task<string?> CompareAsync(BuilderLab lab, DockerfileCase @case)
    {
        string actual;
        try
        {
            var image = await lab.BuildFileAsync(@case.Text, CaseContext.Read(@case), r => r with
            {
                Arguments = @case.Settings.Arguments,
                Target = @case.Settings.Target,
                Secrets = new Dictionary<string, ReadOnlyMemory<byte>> { ["k"] = "secret"u8.ToArray() },
            });
            actual = string.Concat(lab.NewFiles(image).Select(f => f + "\n"));
        }
        catch (BuildException e)
        {
            return e.Message;
        }
        var expected = Golden.ReadAndRewrite(@case.FilesFile, actual);
        return actual == expected ? null : $"expected\n{expected}but found\n{actual}";
    }
}
