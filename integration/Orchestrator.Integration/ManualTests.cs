using System.Text.RegularExpressions;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Runs the commands of the README and compares their output.</summary>
[Slow(Part.Manual)]
public sealed partial class ManualTests(Lab lab) : LabTest
{
    private const string Stack = "hello", Page = "README.md";

    [Fact]
    public async Task The_commands_of_the_README_work_as_shown()
    {
        var directory = Path.Combine(lab.Laptop, Stack);
        (await lab.ScriptAsync("run", "laptop", "mkdir", directory)).Succeeded();
        foreach (var example in Manual.ExamplesOf(Page, Manual.Read(Page)))
        {
            if (example.Language == "yaml")
                await File.WriteAllTextAsync(
                    Path.Combine(directory, "compose.yaml"),
                    InLab(example.Text),
                    TestContext.Current.CancellationToken);
            else if (example.Language == "console")
                await TypeAsync(example, directory);
        }
        (await lab.OrcAsync("stack", "rm", Stack)).Succeeded();
        await Wait.UntilAsync("no replica is left", IsGoneAsync);
    }

    private async Task<bool> IsGoneAsync() => (await lab.OrcListAsync("ps", Stack)).Count == 0;

    // The lab cannot reach Docker Hub, but its own registry has the image.
    private static string InLab(string compose) =>
        compose.Replace("image: busybox:1", $"image: {Lab.Registry}/busybox:1", StringComparison.Ordinal);

    private async Task TypeAsync(Example example, string directory)
    {
        foreach (var entry in example.Text.Split("$ ", StringSplitOptions.RemoveEmptyEntries))
        {
            var lines = entry.TrimEnd().Split('\n');
            var settings = $"PATH={SourceTree.Programs}:$PATH ORC_CONTEXT={lab.Laptop}/admin.json";
            var script = $"cd {directory}; {settings}; {lines[0]}";
            var output = (await lab.ScriptAsync("run", "laptop", "bash", "-ac", script)).Succeeded();
            // Only the last line is compared, because the progress before it depends on timing.
            if (lines.Length > 1)
                Assert.Contains(Comparable(lines[^1]), output.Split('\n').Select(Comparable));
        }
    }

    // Removes identifiers, numbers, the lab's registry, and marks that appear only on terminals.
    private static string Comparable(string line) =>
        Varying().Replace(line.Replace($"{Lab.Registry}/", "", StringComparison.Ordinal), " ").Trim();

    [GeneratedRegex(@"\b[a-z0-9]{12}\b|\d+|[✔:\s]+")]
    private static partial Regex Varying();
}
