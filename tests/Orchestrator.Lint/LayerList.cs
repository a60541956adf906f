using Microsoft.CodeAnalysis;

namespace Orchestrator.Lint;

/// <summary>Reads layers.txt, and checks each project of src against it.</summary>
internal static class LayerList
{
    public static IEnumerable<Violation> Check(IEnumerable<string> lines, IEnumerable<SyntaxTree> files)
    {
        var folders = lines.Where(line => line is not ("" or ['#', ..])).Select(line => line.Split(':'))
            .SelectMany(line => line[1].Trim().Split(' ').Select(folder => (project: line[0], folder)))
            .ToLookup(each => $"src/Orchestrator.{each.project}", each => each.folder);
        return files.Where(file => file.FilePath.StartsWith("src/", StringComparison.Ordinal))
            .GroupBy(file => string.Join('/', file.FilePath.Split('/')[..2]))
            .SelectMany(project => new Layers(project.Key, [.. folders[project.Key].DefaultIfEmpty(".")])
                .Check([.. project]));
    }
}
