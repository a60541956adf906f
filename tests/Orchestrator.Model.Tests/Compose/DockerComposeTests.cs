using System.Text.Json.Nodes;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Compose;

/// <summary>Docker Compose merges generated files into one with the long forms of all keys. That file must give the
/// same stack as the generated ones.</summary>
[Slow(Part.Peers)]
public sealed class DockerComposeTests : IDisposable
{
    private const int Combinations = 150;

    private const string Rest = """
          other: {image: other, environment: [O=1]}
        volumes: {data: }
        networks:
          front:
          back: {ipam: {config: [{subnet: 172.28.0.0/16}]}}
          outer: {external: true}
        secrets: {key: {file: more.env}}
        configs: {conf: {content: text}}
        """;

    private static readonly string s_program =
        Path.Combine(SourceTree.Root, ".cache/docker-compose/bin/docker-compose");

    private static readonly string[] s_forms =
        [.. File.ReadLines(Path.Combine(SourceTree.Root, "tests/Orchestrator.Model.Tests/Compose/service-forms.txt"))
            .Where(line => !line.StartsWith('#'))];

    private readonly string _directory = Directory.CreateTempSubdirectory("orc-compose-").FullName;
    private int _compared;

    public DockerComposeTests()
    {
        Assert.SkipUnless(File.Exists(s_program), "needs Docker Compose: scripts/conda.sh");
        Write(".env", "SET=value\nEMPTY=\n");
        Write("more.env", "# note\nM=\"two\\nlines\" # note\nN='$SET'\nP=${SET}x\nA=file\n");
        Write("base.yaml", "services: {base: {image: base, environment: [Z=1], volumes: [./z:/z], cap_add: [KILL]}}");
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Each_form_means_the_same()
    {
        var differences = new List<string?>();
        foreach (var form in s_forms)
            differences.Add(await CompareAsync(form, "", mayConflict: false));
        AssertNone(differences);
    }

    [Fact]
    public async Task Files_that_override_each_other_mean_the_same()
    {
        var (random, differences) = (new Random(1), new List<string?>());
        var kinds = s_forms.Where(form => form != "depends_on: [other]").GroupBy(KeyOf)
            .Select(forms => forms.ToArray()).ToArray();
        foreach (var _ in Enumerable.Range(0, Combinations))
        {
            random.Shuffle(kinds);
            string Choose() => string.Join("\n    ", kinds.Take(5).Select(forms => forms[random.Next(forms.Length)]));
            differences.Add(await CompareAsync(Choose(), Choose(), mayConflict: true));
        }
        AssertNone(differences);
        Assert.InRange(_compared, Combinations / 2, Combinations);
    }

    private static string KeyOf(string form) => form[..form.IndexOf(':', StringComparison.Ordinal)];

    private static void AssertNone(List<string?> differences) =>
        Assert.True(differences.TrueForAll(text => text is null), string.Join("\n", differences.OfType<string>()));

    // Compose accepts some combinations that Docker then refuses, such as ports in the network of another service.
    private async Task<string?> CompareAsync(string first, string second, bool mayConflict)
    {
        Write("one.yaml", $"name: shop\nservices:\n  web:\n    image: web\n    {first}\n{Rest}");
        Write("two.yaml", $"services:\n  web:\n    image: web\n    {second}\n");
        var theirs = await TestCommands.RunAsync(
            s_program, ["-f", $"{_directory}/one.yaml", "-f", $"{_directory}/two.yaml", "config"]);
        if (theirs.ExitCode != 0)
            return mayConflict ? null : $"{first}: Compose refuses it: {theirs.Error}";
        Write("theirs.yaml", theirs.Output);
        var (ours, merged) = (Load("one.yaml", "two.yaml"), Load("theirs.yaml"));
        _compared += ours.Spec is not null && merged.Spec is not null ? 1 : 0;
        var difference = ours.Spec is null || merged.Spec is null
            ? mayConflict && ours.Spec == merged.Spec ? "" : string.Join("; ", ours.Errors.Concat(merged.Errors))
            : Describe(Web(ours.Spec), Web(merged.Spec));
        return difference.Length == 0 ? null : $"{first} + {second}: {difference}".Replace("\n    ", ", ");
    }

    private static string Describe(string ours, string theirs)
    {
        var start = Math.Max(0, ours.AsSpan().CommonPrefixLength(theirs) - 40);
        return ours == theirs ? "" : $"ours {ours[start..]}, theirs {theirs[start..]}";
    }

    // Compose sorts mappings and some lists, and gives all networks and volumes their complete names. It also adds
    // `restart` to the dependencies that other keys imply.
    private static string Web(StackSpec stack)
    {
        var web = stack.Services.Single(service => service.Name == "web").Clone();
        foreach (var network in web.Networks)
            network.NetworkId = "";
        foreach (var dependency in web.DependsOn)
            dependency.Restart = false;
        foreach (var mount in web.Container.Mounts)
            mount.VolumeId = "";
        return Sorted(JsonNode.Parse(web.ToString()), "");
    }

    private static string Sorted(JsonNode? node, string key) => node switch
    {
        JsonObject fields =>
            $"{{{string.Join(' ', fields.Select(field => $"{field.Key}={Sorted(field.Value, field.Key)}").Order())}}}",
        JsonArray items when key is not ("command" or "entrypoint" or "test" or "dns") =>
            $"[{string.Join(' ', items.Select(item => Sorted(item, key)).Order())}]",
        _ => node?.ToJsonString() ?? "",
    };

    private ComposeResult Load(params string[] files) => ComposeLoader.Load(
        new(_directory, path => File.Exists(path) ? File.OpenRead(path) : null, new Dictionary<string, string>())
        {
            Files = [.. files.Select(file => $"{_directory}/{file}")],
        });

    private void Write(string name, string text) => File.WriteAllText($"{_directory}/{name}", text);
}
