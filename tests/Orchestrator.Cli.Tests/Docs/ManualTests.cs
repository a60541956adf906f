using System.Text.RegularExpressions;
using Xunit;

namespace Orchestrator.Tests.Docs;

/// <summary>Checks the links between the manual's pages, and that each example names its language.</summary>
public sealed partial class ManualTests
{
    private static readonly string[] s_languages =
        ["yaml", "sh", "console", "csharp", "proto", "text", "ini", "dockerfile", "json", "nginx", "python"];

    [Fact]
    public void Every_example_names_a_language_that_a_test_checks_or_leaves_out() =>
        Assert.Empty(Manual.Examples.Where(e => !s_languages.Contains(e.Language)).Select(e => $"{e}: '{e.Language}'"));

    /// <summary>Markdown also takes indented text for code, but such a block names no language, so no test would check
    /// it.</summary>
    [Fact]
    public void No_example_is_indented_instead_of_fenced() => Assert.Empty(
        from page in Manual.Pages
        let examples = Manual.Examples.Where(e => e.File == page)
        let fenced = examples.SelectMany(e => e.Lines).Select(l => l.Number).ToHashSet()
        from line in Manual.Read(page).Split('\n').Select((text, i) => (Text: text, Number: i + 1))
        where line.Text.StartsWith("    ", StringComparison.Ordinal) && !fenced.Contains(line.Number)
        select $"{page}:{line.Number}");

    [Fact]
    public void Every_link_leads_to_a_file_and_a_heading() => Assert.Empty(
        from page in Manual.Pages
        from Match link in Link().Matches(Manual.Read(page))
        let target = link.Groups["path"].Value
        where !target.Contains(':', StringComparison.Ordinal)
        let file = target.Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, target)
        where !Exists(file, link.Groups["heading"].Value)
        select $"{page}: {link.Value}");

    /// <summary>Readers do not find a page that is missing in the table of contents.</summary>
    [Fact]
    public void The_table_of_contents_names_every_page()
    {
        var contents = Manual.Read("docs/README.md");
        var pages = Manual.Pages.Where(p => p.StartsWith("docs/", StringComparison.Ordinal) && p != "docs/README.md");
        Assert.All(pages, p => Assert.Contains($"({p["docs/".Length..]})", contents, StringComparison.Ordinal));
    }

    private static bool Exists(string file, string heading)
    {
        var path = Path.Combine(SourceTree.Root, file);
        if (heading.Length == 0)
            return Path.Exists(path);
        return File.Exists(path) && File.ReadLines(path).Where(l => l.StartsWith('#')).Select(Anchor).Contains(heading);
    }

    // Returns the anchor that GitHub creates for a heading.
    private static string Anchor(string heading) =>
        NoAnchor().Replace(heading.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-');

    [GeneratedRegex(@"\[[^\]]*\]\((?<path>[^)#\s]*)(#(?<heading>[^)]*))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NoAnchor();
}
