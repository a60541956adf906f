using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>The output and the exit code of a command.</summary>
public sealed record CommandResult(int ExitCode, string Output, string Error)
{
    /// <summary>Returns the output. If the exit code is not 0, the test fails with the command's output.</summary>
    public string Succeeded()
    {
        Assert.True(ExitCode == 0, $"exit code {ExitCode}\n{Output}\n{Error}");
        return Output;
    }
}

/// <summary>
/// A cluster with three servers and three agents on six hosts, which are network namespaces. All tests share it, and
/// <c>integration/lab.sh</c> manages it.
/// </summary>
public sealed class Lab : IAsyncLifetime
{
    public const string Registry = "10.99.0.254:5000";
    public static readonly string[] Agents = ["agent1", "agent2", "agent3"];
    public static readonly string[] Servers = ["server1", "server2", "server3"];
    private static readonly string s_root = FindRoot(AppContext.BaseDirectory);
    private static readonly Dictionary<string, string> s_ownPrograms = new() { ["ORC_LAB_OWN_PROGRAMS"] = "1" };
    private readonly Stopwatch _up = Stopwatch.StartNew();

    public int ServerCount { get; init; } = 3;

    public int WorkerCount { get; init; } = 3;

    /// <summary>True if each host has its own programs, so that they can be upgraded.</summary>
    public bool OwnPrograms { get; init; }

    /// <summary>The directory of the programs that the next commands start. Null means those of this release.</summary>
    public string? Programs { get; set; }

    public string Directory { get; } = $"/tmp/orc-lab-{Guid.NewGuid():N}"[..20];

    public async ValueTask InitializeAsync()
    {
        if (!Environment.IsPrivilegedProcess) return;
        (await ScriptAsync("up", $"{ServerCount}", $"{WorkerCount}")).Succeeded();
        (await PushAsync("busybox:1", "--cmd", "sh")).Succeeded();
    }

    public async ValueTask DisposeAsync()
    {
        var keep = Environment.GetEnvironmentVariable("ORC_KEEP_LAB");
        if (!string.IsNullOrEmpty(keep)) Console.WriteLine($"lab kept: integration/lab.sh ... {Directory}");
        else if (Environment.IsPrivilegedProcess) (await ScriptAsync("down")).Succeeded();
    }

    public static void NeedsRoot()
    {
        if (!Environment.IsPrivilegedProcess) Assert.Skip("needs root: containers and network namespaces");
    }

    /// <summary>The path of lab.sh.</summary>
    public static string Script => Path.Combine(s_root, "integration/lab.sh");

    /// <summary>The path of machine.sh, which runs a single machine.</summary>
    public static string MachineScript => Path.Combine(s_root, "integration/machine.sh");

    /// <summary>Returns the path of a script in scripts/.</summary>
    public static string Tool(string name) => Path.Combine(s_root, "scripts", name);

    /// <summary>Runs a command of lab.sh.</summary>
    public Task<CommandResult> ScriptAsync(string verb, params string[] arguments) =>
        RunAsync(
            Script, [verb, Directory, .. arguments],
            Programs is null ? OwnPrograms ? s_ownPrograms : null
                : new Dictionary<string, string> { ["ORC_BIN"] = Programs, ["ORC_CLI"] = Program("orc") });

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
    public static string ImageFile(string name) => Path.Combine(s_root, $".cache/images/{name}.tar");

    public Task<CommandResult> OrcAsync(params string[] arguments) => ScriptAsync("orc", arguments);

    /// <summary>Runs orc with input, as if a user typed it.</summary>
    public Task<CommandResult> TypeAsync(string input, params string[] arguments) =>
        RunAsync(Path.Combine(s_root, "integration/lab.sh"), ["orc", Directory, .. arguments], null, input);

    public async Task<JsonArray> OrcListAsync(params string[] arguments) =>
        JsonNode.Parse((await OrcAsync([.. arguments, "-o", "json"])).Succeeded())!.AsArray();

    /// <summary>Writes the text to a compose file and applies it.</summary>
    public async Task<CommandResult> ApplyAsync(string compose, params string[] arguments)
    {
        var file = Path.Combine(Directory, $"{Guid.NewGuid():N}.yaml");
        await File.WriteAllTextAsync(file, compose);
        return await OrcAsync(["apply", "-f", file, .. arguments]);
    }

    /// <summary>Applies a stack of manifests/ with the images of the lab's registry.</summary>
    public Task<CommandResult> ApplyExampleAsync(string name) => RunAsync(
        Path.Combine(s_root, "integration/lab.sh"),
        ["orc", Directory, "apply", "-f", Path.Combine(s_root, "manifests", name, "compose.yaml"), "--timeout", "90s"],
        new Dictionary<string, string> { ["REGISTRY"] = Registry, ["POSTGRES_PASSWORD"] = "a long password" });

    /// <summary>Returns the running replicas of a stack, except for those that must stop.</summary>
    public async Task<IReadOnlyList<JsonNode>> RunningAsync(string stack) =>
        [.. (await OrcListAsync("ps", stack)).Where(r => State(r!) == "RUNNING" && Text(r!, "desired") != "DESIRED_SHUTDOWN").Select(r => r!)];

    public static string State(JsonNode replica) => Text(replica["observed"]!, "state");

    public static string Text(JsonNode node, string field) => node[field]?.ToString() ?? "";

    public async Task<string> HostnameAsync(string nodeId) =>
        (await OrcListAsync("node", "ls")).Where(n => Text(n!, "id") == nodeId).Select(n => Text(n!, "hostname")).Single();

    /// <summary>The hostname of the present leader.</summary>
    public async Task<string> LeaderAsync()
    {
        var info = JsonNode.Parse((await OrcAsync("cluster", "info", "-o", "json")).Succeeded())!;
        return info["servers"]!.AsArray().Where(s => Text(s!, "id") == Text(info, "leaderId")).Select(s => Text(s!, "hostname")).Single();
    }

    /// <summary>Sends a request to a published port of a node from outside the cluster. Returns the body, or null if
    /// there was no response.</summary>
    public async Task<string?> GetAsync(string host, int port)
    {
        var result = await ScriptAsync("run", "client", "curl", "-sS", "--max-time", "2", $"http://{Address(host)}:{port}/");
        return result.ExitCode == 0 ? result.Output.Trim() : null;
    }

    /// <summary>Sends requests until it is cancelled, and returns how many got no response.</summary>
    public async Task<int> AskAsync(int port, CancellationToken cancellation)
    {
        for (var failures = 0; ; failures += await GetAsync("agent1", port) is null ? 1 : 0)
            if (cancellation.IsCancellationRequested)
                return failures;
    }

    public static string Address(string host) =>
        host.StartsWith("agent", StringComparison.Ordinal) ? $"10.99.0.{10 + int.Parse(host[5..])}" : $"10.99.0.{host[6..]}";

    /// <summary>
    /// Polls until the condition is true, and returns how long that took. A failure names the condition.
    /// </summary>
    public static async Task<TimeSpan> AwaitAsync(string what, TimeSpan limit, Func<Task<bool>> condition)
    {
        var clock = Stopwatch.StartNew();
        while (!await condition())
        {
            Assert.True(clock.Elapsed < limit, $"not within {limit.TotalSeconds} s: {what}");
            // The pause grows, because most conditions start programs, which slow down the cluster.
            var pause = Math.Min(clock.Elapsed.TotalMilliseconds / 10, (limit - clock.Elapsed).TotalMilliseconds);
            await Task.Delay((int)Math.Clamp(pause, 20, 200));
        }
        return clock.Elapsed;
    }

    public async Task RemoveStackAsync(string stack)
    {
        (await OrcAsync("stack", "rm", stack)).Succeeded();
        await AwaitAsync($"stack {stack} to be gone", TimeSpan.FromSeconds(30), async () => (await OrcListAsync("ps", stack)).Count == 0);
    }

    public void Report(string text) => TestContext.Current.TestOutputHelper?.WriteLine($"[{_up.Elapsed.TotalSeconds:F1} s] {text}");

    /// <summary>The path of "orc", "orcd" or "orc-runtime".</summary>
    public static string Program(string name) =>
        Path.Combine(Environment.GetEnvironmentVariable("ORC_BIN") ?? Path.Combine(s_root, "out/bin"), name);

    public static async Task<CommandResult> RunAsync(string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment, string input = "")
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true, RedirectStandardInput = true };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>()) start.Environment[name] = value;
        using var process = Process.Start(start)!;
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return new CommandResult(process.ExitCode, await output, await error);
    }

    private static string FindRoot(string from) =>
        File.Exists(Path.Combine(from, "Orchestrator.sln")) ? from : FindRoot(Path.GetDirectoryName(from)!);
}

[CollectionDefinition(Name)]
public sealed class LabDefinition : ICollectionFixture<Lab>
{
    public const string Name = "lab";
}
