using System.Globalization;
using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Six nodes copy images from each other. They have a lab of their own, because the other one has three
/// workers.</summary>
[Slow(Part.Cluster)]
public sealed class ShareTests : IAsyncLifetime
{
    private const int Nodes = 6;

    private readonly Lab _lab = new() { ServerCount = 1, WorkerCount = Nodes };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string RegistryLog => Path.Combine(_lab.Directory, "registry/log");

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Six_nodes_get_an_image_by_one_download_and_an_image_of_one_node_without_a_registry()
    {
        Lab.NeedsRoot();
        (await _lab.ScriptAsync("push", "once:1", Lab.ImageFile("busybox"), "--cmd", "sh")).Succeeded();
        var before = (await File.ReadAllLinesAsync(RegistryLog, Stop)).Length;

        await DeployAsync("once", $"{Lab.Registry}/once:1");

        var requests = (await File.ReadAllLinesAsync(RegistryLog, Stop)).Skip(before)
            .Where(l => l.Contains("\"GET /v2/once/", StringComparison.Ordinal)).ToList();
        // Only one node downloads the layer. That node and the server each download the config.
        // Only the server downloads the manifest.
        Assert.Equal([1, 2], Count(requests, "/blobs/").Order());
        Assert.Equal([1], Count(requests, "/manifests/"));

        await MakeOnAsync("agent2", "greeting:1");
        await DeployAsync("made", "greeting:1");
        await DamageAllBlobsAsync("agent3");

        Assert.DoesNotContain("cannot be repaired", await OnAsync("agent3", "image", "fsck"), StringComparison.Ordinal);
        Assert.Empty(await OnAsync("agent3", "image", "fsck", "--full"));
    }

    [Fact]
    public async Task A_small_change_of_a_large_layer_sends_little_between_nodes()
    {
        Lab.NeedsRoot();
        const int layerBytes = 300_000_000, sentMost = 1_000_000;
        var content = Directory.CreateDirectory(Path.Combine(_lab.Directory, "content")).FullName;
        (await TestCommands.RunAsync("tar", ["-xf", Lab.ImageFile("busybox"), "-C", content])).Succeeded();
        var data = new byte[layerBytes];
        new Random(1).NextBytes(data);
        await File.WriteAllBytesAsync(Path.Combine(content, "data"), data, Stop);
        await LoadOnAsync("agent1", content, "large:1");
        await DeployAsync("large", "large:1");
        await File.WriteAllTextAsync(Path.Combine(content, "changed"), new string('x', 5000), Stop);
        await LoadOnAsync("agent1", content, "large:2");
        // Nodes list their chunks in the background, and copy the whole layer while a list is missing.
        var others = Enumerable.Range(2, Nodes - 1).Select(number => $"agent{number}").ToList();
        await Wait.UntilAsync(() => CountChunkLists("agent1") == 2 && others.All(node => CountChunkLists(node) == 1));
        var before = await Task.WhenAll(others.Select(ReceivedByAsync));

        await DeployAsync("large", "large:2");

        var after = await Task.WhenAll(others.Select(ReceivedByAsync));
        Assert.All(after.Zip(before, (end, start) => end - start), bytes => Assert.InRange(bytes, 1, sentMost));
    }

    [Fact]
    public async Task An_update_waits_when_the_only_node_with_the_image_is_lost()
    {
        Lab.NeedsRoot();
        (await _lab.ScriptAsync("push", "once:1", Lab.ImageFile("busybox"), "--cmd", "sh")).Succeeded();
        var image = $"{Lab.Registry}/greeting:1";
        await MakeOnAsync("agent2", image);
        await ApplyOnOneAsync($"{Lab.Registry}/once:1", "--timeout", "180s");
        var old = await RunningAsync("one");
        // The cluster knows the new image, but no other node can copy it before agent2 is lost.
        string[] rule = ["ip", "rule", "add", "pref", "50", "ipproto", "tcp", "sport", "4602", "prohibit"];
        (await _lab.ScriptAsync("run", ["agent2", .. rule])).Succeeded();
        await ApplyOnOneAsync(image, "-d");
        (await _lab.ScriptAsync("power-off", "agent2")).Succeeded();

        await SaysAsync("the update stops here until it runs", "ps", "one");
        Assert.Equal(old, await RunningAsync("one"));

        await OnAsync("agent3", "load", "-i", await _lab.CopyToAsync("agent3", Archive));
        await SaysAsync("version 2 is complete", "rollout", "status", "one/app");
        Assert.NotEqual(old, await RunningAsync("one"));
    }

    private Task<TimeSpan> SaysAsync(string expected, params string[] arguments) =>
        Wait.UntilAsync($"orc to say: {expected}", async () =>
            (await _lab.ScriptAsync("orc", arguments)).Output.Contains(expected, StringComparison.Ordinal),
                Wait.Limit * 2);

    private static IEnumerable<int> Count(IEnumerable<string> requests, string kind) =>
        requests.Where(r => r.Contains(kind, StringComparison.Ordinal))
            .CountBy(r => r.Split('"')[1]).Select(r => r.Value);

    private int CountChunkLists(string node) =>
        Directory.GetFiles(Path.Combine(_lab.Directory, node, "data/images/chunks")).Count(f => !Path.HasExtension(f));

    private string Archive => Path.Combine(_lab.Directory, "agent2/greeting.tar");

    private async Task DeployAsync(string name, string image)
    {
        await ApplyAsync(name, image, "{mode: global}", "--timeout", "180s");
        var running = (await _lab.ScriptAsync("orc", "ps", name)).Succeeded().Split('\n')
            .Count(l => l.Contains("running", StringComparison.OrdinalIgnoreCase));
        Assert.Equal(Nodes, running);
    }

    /// <summary>Runs an image on agent1.</summary>
    private Task ApplyOnOneAsync(string image, params string[] arguments) =>
        ApplyAsync(
            "one", image,
            "{placement: {constraints: [node.hostname == agent1]}, update_config: {failure_action: pause}}", arguments);

    private async Task ApplyAsync(string name, string image, string deploy, params string[] arguments)
    {
        var file = Path.Combine(_lab.Laptop, $"{name}.yaml");
        await File.WriteAllTextAsync(file, $"""
            name: {name}
            services:
              app:
                image: {image}
                command: sleep 100000
                stop_grace_period: 0s
                deploy: {deploy}
            """, Stop);
        (await _lab.ScriptAsync("orc", ["apply", "-f", file, .. arguments])).Succeeded();
    }

    /// <summary>Returns the ids of the running replicas of a stack.</summary>
    private async Task<string> RunningAsync(string stack)
    {
        var replicas =
            JsonNode.Parse((await _lab.ScriptAsync("orc", "ps", stack, "-o", "json")).Succeeded())!.AsArray();
        var running = replicas.Where(r => Lab.State(r!) == "RUNNING").Select(r => Lab.Text(r!, "id"));
        return string.Join(' ', running.Order());
    }

    /// <summary>Returns the number of bytes that the network has brought to a node.</summary>
    private async Task<long> ReceivedByAsync(string node) => long.Parse(
        (await _lab.ScriptAsync("run", "client", "awk", $"$1 == \"p-{node}:\" {{ print $10 }}", "/proc/net/dev"))
            .Succeeded(),
        CultureInfo.InvariantCulture);

    /// <summary>Loads a directory as an image with one uncompressed layer.</summary>
    private async Task LoadOnAsync(string node, string content, string name)
    {
        var archive = Path.Combine(_lab.Directory, node, "large.tar");
        (await TestCommands.RunAsync(Lab.Tool("tools/archive.sh"), [content, name, archive])).Succeeded();
        await OnAsync(node, "load", "-i", archive);
        File.Delete(archive);
    }

    /// <summary>Makes an image on one node that no registry has, and loads it there from an archive.</summary>
    private async Task MakeOnAsync(string node, string name)
    {
        await OnAsync(node, "run", "--name", "draft", $"{Lab.Registry}/once:1", "sh", "-c", "echo hello > /greeting");
        await OnAsync(node, "commit", "draft", "greeting:0");
        await OnAsync(node, "save", "-o", Archive, "greeting:0");
        await OnAsync(node, "tag", "greeting:0", name);
        await OnAsync(node, "load", "-i", Archive);
    }

    private async Task DamageAllBlobsAsync(string node)
    {
        foreach (var path in Directory.GetFiles(Path.Combine(_lab.Directory, node, "data/images/blobs/sha256")))
        {
            var content = await File.ReadAllBytesAsync(path, Stop);
            content[content.Length / 2] ^= 1;
            await File.WriteAllBytesAsync(path, content, Stop);
        }
    }

    private async Task<string> OnAsync(string node, params string[] arguments) =>
        (await _lab.OrcOnAsync(node, arguments)).Succeeded();
}
