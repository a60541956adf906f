using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Stacks;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class OwnKeyPlacesTests
{
    [Theory]
    [InlineData("services: { web: { image: x, x-orc-autoscale: 1 } }",
        "the key \"x-orc-autoscale\" cannot be used here; it belongs under services.NAME.deploy")]
    [InlineData("services: { web: { image: x, deploy: { x-orc-http: 1 } } }",
        "the key \"x-orc-http\" cannot be used here; it belongs under services.NAME")]
    [InlineData("services: { web: { image: x, deploy: { x-orc-affinity: [a] } } }",
        "the key \"x-orc-affinity\" cannot be used here; it belongs under services.NAME or "
        + "services.NAME.deploy.placement")]
    [InlineData("services: { web: { image: x, x-orc-ephemeral: true } }",
        "the key \"x-orc-ephemeral\" cannot be used here; it belongs under volumes.NAME")]
    [InlineData("services: { web: { image: x } }\nx-orc-blue-green: true",
        "the key \"x-orc-blue-green\" cannot be used here; it belongs under services.NAME.deploy.update_config")]
    [InlineData("services: { web: { image: x, deploy: { x-orc-blue-gren: 1 } } }",
        "unknown key \"x-orc-blue-gren\"; did you mean \"x-orc-blue-green\", which belongs under services.NAME.deploy.update_config?")]
    public void A_misplaced_key_says_where_it_belongs(string file, string message) => Assert.Equal(message, Assert.Single(Errors(file)).Message);

    /// <summary>If the table lacked a key that the loader reads, error messages would call this key unknown.</summary>
    [Fact]
    public void Every_key_that_a_reader_has_is_in_the_table()
    {
        var sources = Directory.GetFiles(Path.Combine(SourceTree.Root, "src/Orchestrator.Compose"), "*.cs", SearchOption.AllDirectories).Where(f => !f.Contains("/obj/", StringComparison.Ordinal));
        var read = sources.SelectMany(f => Regex.Matches(File.ReadAllText(f), """[\[{(] ?"(x-orc-[a-z-]+[a-z])"(\] =|, [(A-Z])""").Select(m => m.Groups[1].Value)).Distinct();
        Assert.Equal(read.Order(StringComparer.Ordinal), OwnKeyPlaces.All.Order(StringComparer.Ordinal));
    }

    private static IReadOnlyList<Diagnostic> Errors(string file) =>
        ComposeLoader.Load("x.yaml", "/srv/x", p => p == "x.yaml" ? new MemoryStream(Encoding.UTF8.GetBytes(file)) : null, new Dictionary<string, string>()).Errors;
}
