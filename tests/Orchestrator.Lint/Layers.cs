using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Orchestrator.Lint;

/// <summary>A folder of a project uses only the folders before it, so no folders form a circle.</summary>
/// <param name="project">The project's directory, from the root of the source tree.</param>
/// <param name="order">The project's folders from the lowest layer to the highest. Its own directory is ".".</param>
internal sealed class Layers(string project, IList<string> order)
{
    public IEnumerable<Violation> Check(IReadOnlyList<SyntaxTree> files)
    {
        var unlisted = files.Where(file => Rank(file) < 0).ToList();
        if (unlisted.Count > 0)
            return unlisted.DistinctBy(Folder).Select(file => Report(file.GetRoot(), "has no place in layers.txt"));
        var compilation = CSharpCompilation.Create("layers", files);
        var highest = files.SelectMany(file => DeclaredNames(file).Select(name => (name, rank: Rank(file))))
            .GroupBy(each => each.name).ToDictionary(same => same.Key, same => same.Max(each => each.rank));
        return files.SelectMany(file => UpwardUses(compilation.GetSemanticModel(file), highest));
    }

    // Binding is slow, so only those names are bound that a higher folder declares.
    private IEnumerable<Violation> UpwardUses(SemanticModel model, Dictionary<string, int> highest)
    {
        var own = Rank(model.SyntaxTree);
        var names = model.SyntaxTree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
            .Where(name => highest.GetValueOrDefault(name.Identifier.Text, -1) > own);
        foreach (var name in names)
        {
            if (Declarations(model, name).MinBy(Rank) is { } lowest && Rank(lowest) > own)
                yield return Report(name, $"must not use {name} of {Folder(lowest)}, which comes later in layers.txt");
        }
    }

    // An imported namespace counts, because it brings extension methods, whose types are never named.
    private static IEnumerable<SyntaxTree> Declarations(SemanticModel model, SimpleNameSyntax name)
    {
        var found = model.GetSymbolInfo(name);
        IEnumerable<ISymbol> symbols = (found.Symbol ?? found.CandidateSymbols.FirstOrDefault()) switch
        {
            INamedTypeSymbol type => [type],
            INamespaceSymbol imported when name.Parent?.Parent is UsingDirectiveSyntax => imported.GetTypeMembers(),
            _ => [],
        };
        return symbols.SelectMany(symbol => symbol.DeclaringSyntaxReferences).Select(place => place.SyntaxTree);
    }

    private static IEnumerable<string> DeclaredNames(SyntaxTree file)
    {
        var nodes = file.GetRoot().DescendantNodes(n => n is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax);
        return nodes.Select(node => node switch
        {
            BaseNamespaceDeclarationSyntax space => space.Name.GetLastToken().Text,
            BaseTypeDeclarationSyntax type => type.Identifier.Text,
            DelegateDeclarationSyntax type => type.Identifier.Text,
            _ => null,
        }).OfType<string>();
    }

    private string Folder(SyntaxTree file) => Path.GetRelativePath(project, Path.GetDirectoryName(file.FilePath)!);

    private int Rank(SyntaxTree file) => order.IndexOf(Folder(file));

    private Violation Report(SyntaxNode place, string rule)
    {
        var (file, line) = (place.SyntaxTree, place.GetLocation().GetLineSpan().StartLinePosition.Line + 1);
        return new Violation(file.FilePath, line, $"the folder {Folder(file)} {rule}", $"layer {file.FilePath} {rule}");
    }
}
