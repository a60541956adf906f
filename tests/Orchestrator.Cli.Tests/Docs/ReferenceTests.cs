using System.Reflection;
using System.Text.RegularExpressions;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Stacks;
using Xunit;

namespace Orchestrator.Tests.Docs;

/// <summary>Checks that the reference pages match the commands, metrics and compose keys of the programs.</summary>
public sealed partial class ReferenceTests
{
    [Fact]
    public void The_page_of_commands_is_up_to_date() => Compare("cli", CommandPage.Write(Programs.All));

    [Fact]
    public void The_page_of_metrics_is_up_to_date() => Compare("metrics", MetricsPage.Write());

    [Fact]
    public void The_page_of_findings_is_up_to_date() => Compare("findings", FindingsPage.Write());

    [Fact]
    public void The_page_of_compose_keys_has_every_key()
    {
        var page = Manual.Read("docs/reference/compose-keys.md");
        Assert.All(Keys().Distinct(), k => Assert.Contains($"`{k}`", page, StringComparison.Ordinal));
    }

    [Fact]
    public void One_table_says_where_each_key_of_orchestrator_may_stand()
    {
        var rows = OwnKey().Matches(Manual.Read("docs/reference/compose-keys.md"));
        Assert.Equal(
            OwnKeyPlaces.All.Order(StringComparer.Ordinal).Select(k => $"{k} {OwnKeyPlaces.Known.PlaceOf(k)}"),
            from row in rows
            let places = Code().Replace(row.Groups["places"].Value, "$1")
            select $"{row.Groups["key"].Value} belongs under {places}");
    }

    private static IEnumerable<string> Keys() =>
        from type in typeof(ComposeLoader).Assembly.GetTypes()
        where !type.ContainsGenericParameters
        from field in type.GetFields(BindingFlags.Static | BindingFlags.NonPublic)
        where field.FieldType.IsGenericType && field.FieldType.GetGenericTypeDefinition() == typeof(Keys<>)
        from key in (IEnumerable<string>)field.GetValue(null)!
        select key;

    private static void Compare(string name, string expected)
    {
        var page = Path.Combine(SourceTree.Root, $"docs/reference/{name}.md");
        var written = Golden.ReadAndRewrite(page, expected);
        Assert.True(expected == written, $"{page} differs from the programs: run `make docs`, and review it");
    }

    [GeneratedRegex(
        @"^\| `(?<key>x-orc-[\w-]+)` \| (?<places>`(services|volumes|secrets)\.[^|]*`|the top level[^|]*) \|",
        RegexOptions.Multiline)]
    private static partial Regex OwnKey();

    [GeneratedRegex("`([^`]*)`")]
    private static partial Regex Code();
}
