using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>
/// A cluster of real programs, which <c>integration/lab.sh</c> manages. Each host has its own network and files, and
/// orc runs on a laptop without root or an agent.
/// </summary>
public sealed class Lab : IAsyncLifetime
{
    public const string Registry = "10.99.0.254:5000";

    public static readonly string[] Agents = ["agent1", "agent2", "agent3"];
    public static readonly string[] Servers = ["server1", "server2", "server3"];
    private readonly Stopwatch _up = Stopwatch.StartNew();

    public int ServerCount { get; init; } = 3;

    public int WorkerCount { get; init; } = 3;

    /// <summary>True if each host has its own programs, so that they can be upgraded.</summary>
    public bool OwnPrograms { get; init; }

    /// <summary>The directory of the programs that the next commands start. Null means those of this release.</summary>
    public string? Programs { get; set; }

    /// <summary>It is not below /tmp, because the projects of the laptop would get other paths on the nodes.</summary>
    public string Directory { get; private set; } = $"/srv/orc-lab-{Guid.NewGuid():N}"[..21];

    /// <summary>The only directory of the lab that orc sees.</summary>
    public string Laptop => Path.Combine(Directory, "laptop");

    /// <summary>ORC_LAB names the directory of a shared lab that stays up between runs.</summary>
    private static string? KeptDirectory =>
        TestContext.Current.Test is null ? Environment.GetEnvironmentVariable("ORC_LAB") : null;

    private bool HasSlowRestarts { get; set; }

    public async ValueTask InitializeAsync()
    {
        Directory = KeptDirectory ?? Directory;
        if (Environment.IsPrivilegedProcess && !System.IO.Directory.Exists(Laptop))
            await CreateAsync();
    }

    public async ValueTask DisposeAsync()
    {
        TestCommands.KillAll();
        if (TestOutcome.HasFailed)
            await SaveLogsAsync();
        if (Environment.IsPrivilegedProcess && Directory != KeptDirectory)
            (await ScriptAsync("down")).Succeeded();
    }

    /// <summary>Makes a new cluster. It replaces the present one, if there is one.</summary>
    public async Task CreateAsync()
    {
        (await ScriptAsync("down")).Succeeded();
        var made = await ScriptAsync("up", $"{ServerCount}", $"{WorkerCount}");
        if (made.ExitCode != 0)
        {
            await SaveLogsAsync();
            await ScriptAsync("down");
        }
        made.Succeeded();
        (await PushAsync("busybox:1", "--cmd", "sh")).Succeeded();
    }

    public Task SaveLogsAsync() => ScriptAsync("save-logs", TestOutcome.CreateLogDirectory());

    /// <summary>Copies a file or directory to a machine, as scp would, and returns its path there.</summary>
    public async Task<string> CopyToAsync(string machine, string source)
    {
        var home = Path.Combine(Directory, machine);
        var copy = Path.Combine(home, Path.GetFileName(source));
        (await TestCommands.RunAsync("cp", ["-rL", source, home])).Succeeded();
        (await TestCommands.RunAsync("chown", ["-R", "--reference", home, copy])).Succeeded();
        return copy;
    }

    public static void NeedsRoot()
    {
        if (!Environment.IsPrivilegedProcess) Assert.Skip("needs root: containers and network namespaces");
    }

    /// <summary>The path of lab.sh.</summary>
    public static string Script => Path.Combine(SourceTree.Root, "integration/lab.sh");

    /// <summary>Returns the path of a script in scripts/.</summary>
    public static string Tool(string name) => Path.Combine(SourceTree.Root, "scripts", name);

    /// <summary>Runs a command of lab.sh.</summary>
    public Task<CommandResult> ScriptAsync(string verb, params string[] arguments) =>
        TestCommands.RunAsync(Script, [verb, Directory, .. arguments], new Dictionary<string, string>
        {
            ["ORC_BIN"] = Programs ?? SourceTree.Programs,
            ["ORC_CLI"] = Program("orc"),
            ["ORC_LAB_OWN_FILES"] = "1",
            ["ORC_LAB_OWN_PROGRAMS"] = OwnPrograms ? "1" : "",
            ["ORC_LAB_SOPS"] = "1",
        });

    /// <summary>Runs orc on a worker without the administrator's context, so that it reaches the worker's
    /// agent.</summary>
    public Task<CommandResult> OrcOnAsync(string agent, params string[] arguments) => ScriptAsync("run", [
        agent, "env", $"ORC_ENGINE={Path.Combine(Directory, agent, "run/engine.sock")}",
        Programs is null ? Program("orc") : Path.Combine(Programs, "orc"), .. arguments,
    ]);

    /// <summary>Pushes busybox to the lab's registry with this name. The options set, for example, the image's
    /// command.</summary>
    public Task<CommandResult> PushAsync(string name, params string[] options) =>
        ScriptAsync("push", [name, ImageFile("busybox"), .. options]);

    /// <summary>Returns the path of a root file system that scripts/images.sh has made.</summary>
    public static string ImageFile(string name) => Path.Combine(SourceTree.Root, $".cache/images/{name}.tar");

    public Task<CommandResult> OrcAsync(params string[] arguments) => ScriptAsync("orc", arguments);

    /// <summary>Runs orc with input, as if a user typed it.</summary>
    public Task<CommandResult> TypeAsync(string input, params string[] arguments) =>
        TestCommands.RunAsync(Script, ["orc", Directory, .. arguments], null, input);

    public async Task<JsonArray> OrcListAsync(params string[] arguments) =>
        JsonNode.Parse((await OrcAsync([.. arguments, "-o", "json"])).Succeeded())!.AsArray();

    /// <summary>Writes the text to a compose file and applies it.</summary>
    public async Task<CommandResult> ApplyAsync(string compose, params string[] arguments)
    {
        var file = Path.Combine(Laptop, $"{Guid.NewGuid():N}.yaml");
        await File.WriteAllTextAsync(file, compose);
        return await OrcAsync(["apply", "-f", file, .. arguments]);
    }

    /// <summary>Applies a stack of manifests/ with the images of the lab's registry.</summary>
    public async Task<CommandResult> ApplyExampleAsync(string name)
    {
        var copy = await CopyToAsync("laptop", Path.Combine(SourceTree.Root, "manifests", name));
        var variables = new Dictionary<string, string> { ["REGISTRY"] = Registry };
        return await TestCommands.RunAsync(
            Script, ["orc", Directory, "apply", "-f", Path.Combine(copy, "compose.yaml"), "--timeout", "90s"],
            variables);
    }

    /// <summary>Gives killed agents more time. A busy machine needs so long to start one that its replicas would get
    /// successors, and such a test checks that they stay.</summary>
    public async Task AllowSlowRestartsAsync()
    {
        HasSlowRestarts = true;
        (await OrcAsync("cluster", "set", "node-silent-after=30s", "node-down-after=30s")).Succeeded();
    }

    public async Task RestoreShippedTimesAsync()
    {
        if (HasSlowRestarts)
            (await OrcAsync("cluster", "set", "node-silent-after=3s", "node-down-after=20s")).Succeeded();
        HasSlowRestarts = false;
    }

    /// <summary>Waits until the agent of a replica has a session. A node is ready even while it has none.</summary>
    public Task AwaitAgentOfAsync(JsonNode replica) =>
        Wait.UntilAsync(async () => (await OrcAsync("exec", Text(replica, "id"), "true")).ExitCode == 0);

    /// <summary>Returns the running replicas of a stack, except for those that must stop.</summary>
    public async Task<IReadOnlyList<JsonNode>> RunningAsync(string stack) =>
        [.. (await OrcListAsync("ps", stack)).Where(r => State(r!) == "RUNNING" && Text(r!, "desired") != "DESIRED_SHUTDOWN").Select(r => r!)];

    public static string State(JsonNode replica) => Text(replica["observed"]!, "state");

    public static string Text(JsonNode node, string field) => node[field]?.ToString() ?? "";

    public async Task<string> HostnameAsync(string nodeId) =>
        (await OrcListAsync("node", "ls")).Where(n => Text(n!, "id") == nodeId).Select(n => Text(n!, "hostname")).Single();

    /// <summary>The hostname of the present leader.</summary>
    /// <summary>Takes a host whose agent is stopped out of the cluster. Its volumes stay.</summary>
    public async Task LeaveByForceAsync(string host)
    {
        var (prefix, own) = ((await File.ReadAllTextAsync($"{Directory}/prefix")).Trim(), $"{Directory}/{host}");
        (await ScriptAsync(
            "run", host, Program("orcd"), "leave", "--force", "--data-dir", $"{own}/data", "--run-dir", $"{own}/run",
            "--cgroup-parent", $"{prefix}-{host}")).Succeeded();
    }

    public async Task<string> LeaderAsync()
    {
        var info = JsonNode.Parse((await OrcAsync("cluster", "info", "-o", "json")).Succeeded())!;
        return info["servers"]!.AsArray().Where(s => Text(s!, "id") == Text(info, "leaderId")).Select(s => Text(s!, "hostname")).Single();
    }

    /// <summary>Sends a request to a published port of a node from outside the cluster. Returns the body, or null if
    /// the request has failed.</summary>
    public async Task<string?> GetAsync(string host, int port, string path = "")
    {
        var result = await ScriptAsync("run", "client", "curl", "-fsS", "--max-time", "5", Url(host, port) + path);
        return result.ExitCode == 0 ? result.Output.Trim() : null;
    }

    public static string Url(string host, int port) => $"http://{Address(host)}:{port}/";

    public static string Address(string host) =>
        host.StartsWith("agent", StringComparison.Ordinal) ? $"10.99.0.{10 + int.Parse(host[5..])}" : $"10.99.0.{host[6..]}";

    public async Task RemoveStackAsync(string stack)
    {
        (await OrcAsync("stack", "rm", stack)).Succeeded();
        await Wait.UntilAsync($"stack {stack} to be gone", async () => (await OrcListAsync("ps", stack)).Count == 0);
    }

    public void Report(string text) => TestContext.Current.TestOutputHelper?.WriteLine($"[{_up.Elapsed.TotalSeconds:F1} s] {text}");

    /// <summary>The path of "orc", "orcd" or "orc-runtime".</summary>
    public static string Program(string name) => Path.Combine(SourceTree.Programs, name);
}
