using System.Text.RegularExpressions;
using System.Xml.Linq;
using Xunit;

namespace Orchestrator.Tests;

/// <summary>Checks the source code: the references between projects, the length and names of files, and traces of
/// unfinished work.</summary>
public sealed class TidyTests
{
    private static readonly Dictionary<string, string[]> s_allowedReferences = new()
    {
        ["Protos"] = [],
        ["Units"] = [],
        ["Execution"] = ["Linux", "Units"],
        ["Outside"] = ["Execution"],
        ["Model"] = ["Protos", "Units"],
        ["Oci"] = ["Linux", "Outside", "Units"],
        ["Dockerfiles"] = ["Oci"],
        ["Passwords"] = [],
        ["Registry"] = ["Model", "Oci", "Passwords"],
        ["Linux"] = [],
        ["Keeping"] = [],
        ["Compose"] = ["Model", "Passwords"],
        ["Display"] = ["Model"],
        ["Transport"] = ["Execution", "Linux", "Model"],
        ["Upgrading"] = ["Linux", "Model", "Oci"],
        ["Backups"] = ["Model"],
        ["Control"] =
        [
            "Backups", "Compose", "Dockerfiles", "Execution", "Linux", "Model", "Oci", "Passwords", "Transport",
            "Upgrading",
        ],
        ["Web"] = ["Transport"],
        ["Engine"] = ["Dockerfiles", "Oci", "Linux", "Keeping"],
        ["Http"] = ["Execution", "Linux", "Model", "Passwords"],
        ["DockerSpecs"] = ["Display"],
        ["Local"] = ["Display", "DockerSpecs", "Engine", "Model"],
        ["DockerApi"] = ["BuildContexts", "Compose", "DockerSpecs", "Local"],
        ["Agent"] =
        [
            "Backups", "Display", "DockerApi", "Engine", "Execution", "Http", "Local", "Oci", "Linux", "Model",
            "Transport", "Upgrading",
        ],
        ["Runtime"] = ["Oci", "Linux", "Keeping"],
        ["BuildContexts"] = ["Display", "Dockerfiles"],
        ["Setup"] = ["Transport", "Upgrading"],
        ["Cli"] =
        [
            "Backups", "BuildContexts", "Compose", "Display", "Dockerfiles", "DockerSpecs", "Linux", "Model", "Oci",
            "Transport",
        ],
        ["Daemon"] =
        [
            "Control", "Agent", "Engine", "Http", "Oci", "Linux", "Model", "Registry", "Setup", "Transport",
            "Upgrading", "Web",
        ],
    };

    [Fact]
    public void Rooms_reference_only_what_the_design_allows()
    {
        foreach (var project in Directory.GetFiles(Path.Combine(Root, "src"), "*.csproj", SearchOption.AllDirectories))
        {
            var room = Room(project);
            var references = XDocument.Load(project).Descendants("ProjectReference").Select(r => Room(r.Attribute("Include")!.Value));
            Assert.Empty(references.Except(s_allowedReferences[room]).Select(r => $"{room} -> {r}"));
        }
    }

    [Fact]
    public void No_file_is_longer_than_600_lines() =>
        Assert.Empty(Sources().Where(f => File.ReadLines(f).Count() > 600).Select(Path.GetFileName));

    [Fact]
    public void Nothing_is_left_behind()
    {
        string[] leftovers = ["TO" + "DO", "FIX" + "ME", "HA" + "CK", "NotImplemented" + "Exception", "#reg" + "ion"];
        Assert.Empty(Sources().Where(f => leftovers.Any(File.ReadAllText(f).Contains)).Select(Path.GetFileName));
    }

    [Fact]
    public void Names_say_what_a_file_is()
    {
        string[] banned = ["Manager", "Helper", "Helpers", "Utils", "Util", "Misc", "Common"];
        Assert.Empty(Sources().Where(f => banned.Any(Path.GetFileNameWithoutExtension(f).EndsWith)).Select(Path.GetFileName));
    }

    [Fact]
    public void Calls_to_the_outside_share_one_kind_of_client()
    {
        string[] withinCluster =
        [
            "AgentChannel", "ClientSession", "EngineChannel", "EngineRelay", "ForwardAuthStep", "Joiner",
            "NetworkProbe", "PeerConnection", "ServerChannel", "ServerClients",
            // This client speaks only through the user's ssh.
            "DockerHost", "SshLink",
            // This client sends nothing.
            "NetworkWarmUp",
        ];
        const string making = @"new (SocketsHttpHandler|HttpClient)\b|HttpClient \w+ = new";
        var makers = Sources().Where(file => file.StartsWith(Path.Combine(Root, "src"), StringComparison.Ordinal))
            .Where(file => Regex.IsMatch(File.ReadAllText(file), making))
            .Select(Path.GetFileNameWithoutExtension);
        Assert.Equal(["OutsideClient"], makers.Except(withinCluster));
    }

    [Fact]
    public void Properties_have_fixed_inputs() => Assert.DoesNotContain(
        Sources().Where(f => f.EndsWith("Tests.cs", StringComparison.Ordinal)),
        f => Regex.IsMatch(File.ReadAllText(f), @"(?<!Seeded\(\)\s*)\.Sample\w*\("));

    private static string Root => SourceTree.Root;

    private static string Room(string project) => Path.GetFileNameWithoutExtension(project).Replace("Orchestrator.", "", StringComparison.Ordinal);

    private static IEnumerable<string> Sources() =>
        new[] { "src", "tests", "integration" }.Select(d => Path.Combine(Root, d)).Where(Directory.Exists)
            .SelectMany(d => Directory.EnumerateFiles(d, "*.cs", SearchOption.AllDirectories))
            .Where(f => !f.Contains("/obj/", StringComparison.Ordinal) && !f.Contains("/bin/", StringComparison.Ordinal));
}
