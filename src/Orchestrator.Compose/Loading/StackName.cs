using System.Text.RegularExpressions;
using Orchestrator.Compose.Interpolation;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Compose.Loading;

internal static partial class StackName
{
    public const string Variable = "COMPOSE_PROJECT_NAME";

    private const string Accepted = "1 to 63 lower-case letters, digits, - and _, with a letter or digit at both ends";

    public static bool IsOfDirectory(IReadOnlyList<YamlMapping> roots, string? given, Func<string, string?> lookup) =>
        given is null && string.IsNullOrEmpty(lookup(Variable)) && FindWritten(roots) is null;

    /// <summary>Returns whether the project has one name, so that another one is a rename and no second copy.</summary>
    public static bool IsFixed(IReadOnlyList<YamlMapping> roots, string? given, Func<string, string?> lookup) =>
        given is null && string.IsNullOrEmpty(lookup(Variable)) && FindWritten(roots)?.Value.Contains('$') != true;

    public static string Find(IReadOnlyList<YamlMapping> roots, string? given, string directory, Func<string, string?> lookup, Report report)
    {
        if (given is not null)
            return Checked(given, default, "", "the stack name", report);
        if (lookup(Variable) is { Length: > 0 } fromEnvironment)
            return Checked(fromEnvironment, default, "", Variable, report);
        if (FindWritten(roots) is { } written)
            // Do not report an error in a variable here, because all values are expanded again later, and the error is
            // reported then.
            return Expand(written, lookup, report) is { Error: null } name
                ? FromFile(name.Value, written.At, roots.Any(IsExport), report) : "";
        return FromDirectory(directory, report);
    }

    /// <summary>Warns if the files ask for another name than the stack has.</summary>
    public static void WarnOfOthers(
        IReadOnlyList<YamlMapping> roots, string name, Func<string, string?> lookup, Report report)
    {
        var message = $"has no effect, because the Git source calls this stack \"{name}\"";
        if (lookup(Variable) is { Length: > 0 } named && named != name)
            report.Warn(default, "", $"{Variable} {message}");
        if (FindWritten(roots) is { } written
            && Expand(written, lookup, report) is { Error: null } own && own.Value != name)
            report.Warn(written.At, "name", message);
    }

    private static Expansion Expand(YamlScalar name, Func<string, string?> lookup, Report report) =>
        Template.Expand(name.Value, lookup, bytes => report.Spend(name.At, "name", bytes));

    public static YamlScalar? FindWritten(IReadOnlyList<YamlMapping> roots) =>
        roots.SelectMany(root => root.Entries).LastOrDefault(entry => entry.Key == "name").Value
            is YamlScalar { IsNull: false } written ? written : null;

    private static string Checked(string name, Position at, string field, string what, Report report)
    {
        if (!Valid().IsMatch(PreviewNames.RootOf(name)))
            report.Error(at, field, $"{(what.Length == 0 ? "got" : $"{what} is")} \"{name}\"; expected {Accepted}");
        return name;
    }

    private static string FromFile(string written, Position at, bool keepsStored, Report report)
    {
        var name = NameOfExport(written, keepsStored) ?? Adapted(written);
        if (name.Length > 0 && name != written)
            report.Warn(at, "name",
                $"the stack is called \"{name}\" instead, because a name can have only lower-case letters, digits, - "
                + "and _");
        return Checked(name.Length > 0 ? name : written, at, "name", "", report);
    }

    private static bool IsExport(YamlMapping root) => root.Entries.Any(entry => entry.Key == StoredParts.Key);

    // In other files, a name such as "example.com" loses its dot, as in Docker Compose.
    private static string? NameOfExport(string written, bool keepsStored) =>
        keepsStored && PreviewNames.IsPreview(written) ? written : null;

    // Converts the name of a directory to a valid name for a stack, in the same way as Docker Compose.
    private static string Adapted(string written)
    {
        var name = Outside().Replace(written.ToLowerInvariant(), "").Trim('-', '_');
        return name[..Math.Min(name.Length, 63)].TrimEnd('-', '_');
    }

    private static string FromDirectory(string directory, Report report)
    {
        var name = Adapted(Path.GetFileName(Path.TrimEndingDirectorySeparator(directory)));
        if (name.Length == 0)
            report.Error(default, "",
                "the stack has no name, and the name of the directory cannot be used for it; add `name:` at the top of "
                + "the file");
        return name;
    }

    [GeneratedRegex(@"^[a-z0-9]([a-z0-9_-]{0,61}[a-z0-9])?\z", RegexOptions.CultureInvariant)]
    private static partial Regex Valid();

    [GeneratedRegex("[^a-z0-9_-]", RegexOptions.CultureInvariant)]
    private static partial Regex Outside();
}
