using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Orchestrator.Lint;

/// <summary>All rules on all files below a directory.</summary>
internal static class Linter
{
    public static IReadOnlyList<Violation> Check(string root)
    {
        var ownWays = File.ReadAllLines(Path.Combine(root, "tests/Orchestrator.Lint/own-ways.txt"));
        var files = SourceFiles.In(root).AsParallel().AsOrdered().Select(file => Check(root, file, ownWays)).ToList();
        var layers = File.ReadLines(Path.Combine(root, "tests/Orchestrator.Lint/layers.txt"));
        return
        [
            .. files.SelectMany(file => file.Violations),
            .. LayerList.Check(layers, files.Select(file => file.Code).OfType<SyntaxTree>()),
        ];
    }

    private static (SyntaxTree? Code, Violation[] Violations) Check(string root, string file, string[] ownWays)
    {
        var text = File.ReadAllText(Path.Combine(root, file));
        var violations = LineWidth.Check(file, text);
        if (!file.EndsWith(".cs", StringComparison.Ordinal))
            return (null, [.. violations]);
        var code = CSharpSyntaxTree.ParseText(text, path: file);
        var tree = code.GetRoot();
        return (code,
        [
            .. violations, .. FunctionLength.Check(file, tree), .. TypeNames.Check(file, tree),
            .. UsualNames.Check(file, tree), .. SharedWays.Check(file, tree, ownWays),
        ]);
    }
}
