using Xunit;

namespace Orchestrator.Integration;

/// <summary>Runs the scripts of users that once had a wrong result.</summary>
[Slow(Part.Cluster)]
public sealed class CaseTests
{
    private static readonly string Folder = Path.Combine(SourceTree.Root, "integration/cases");

    public static TheoryData<string> Names =>
    [
        .. Directory.GetFiles(Folder, "*.sh").Select(Path.GetFileNameWithoutExtension).OfType<string>()
            .Where(name => name != "lib").Order(StringComparer.Ordinal),
    ];

    [Theory, MemberData(nameof(Names))]
    public async Task A_script_has_the_right_result(string name)
    {
        Lab.NeedsRoot();
        var result = await TestCommands.RunAsync(
            "env", [$"ORC_BIN={SourceTree.Programs}", "timeout", "280", Path.Combine(Folder, $"{name}.sh")]);

        Assert.StartsWith($"right  {name}:", result.Succeeded(), StringComparison.Ordinal);
    }
}
