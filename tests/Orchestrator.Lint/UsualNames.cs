using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Orchestrator.Lint;

/// <summary>Members have the names that readers of other C# code expect.</summary>
internal static partial class UsualNames
{
    public static IEnumerable<Violation> Check(string file, SyntaxNode tree) =>
        from name in tree.DescendantNodes().Select(DeclaredName).OfType<SyntaxToken>()
        let advice = FindAdvice(name.Text)
        where advice is not null
        let line = name.GetLocation().GetLineSpan().StartLinePosition.Line + 1
        select new Violation(file, line, $"{name.Text}: {advice}", $"name {file} {name.Text}");

    private static string? FindAdvice(string name)
    {
        if (name.Contains("patience", StringComparison.OrdinalIgnoreCase))
            return "name a time limit by what it limits, such as ConnectTimeout";
        if (BoundAtEnd().IsMatch(name))
            return "begin the name of a bound with Max or Min, such as MaxTextLength";
        return name.StartsWith("s_", StringComparison.Ordinal) ? "name a static field without s_" : null;
    }

    private static SyntaxToken? DeclaredName(SyntaxNode node) => node switch
    {
        VariableDeclaratorSyntax variable => variable.Identifier,
        PropertyDeclarationSyntax property => property.Identifier,
        ParameterSyntax parameter => parameter.Identifier,
        _ => null,
    };

    [GeneratedRegex("[a-z0-9](?<!At|^at)(Most|Least|Max|Min)(Ms)?$")]
    private static partial Regex BoundAtEnd();
}
