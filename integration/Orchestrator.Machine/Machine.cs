using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Machine;

/// <summary>
/// One machine with <c>orcd dev</c> in its own network namespace. All tests share it, and <c>integration/machine.sh</c>
/// manages it.
/// </summary>
public sealed class Machine : IAsyncLifetime
{
    public const string Image = "127.0.0.1:5000/busybox:1", Address = "10.97.0.1";

    private int _names;

    public string Directory { get; } = $"/tmp/orc-machine-{Guid.NewGuid():N}"[..24];

    public async ValueTask InitializeAsync()
    {
        if (Environment.IsPrivilegedProcess)
            (await ScriptAsync("up")).Succeeded();
    }

    public async ValueTask DisposeAsync()
    {
        if (!Environment.IsPrivilegedProcess)
            return;
        if (Environment.GetEnvironmentVariable("ORC_KEEP_LAB") is { Length: > 0 })
            Console.WriteLine($"machine kept: integration/machine.sh ... {Directory}");
        else
            (await ScriptAsync("down")).Succeeded();
    }

    /// <summary>Keeps the logs of a failed test, and gives the next test a new machine.</summary>
    public async Task ReplaceAsync()
    {
        var kept = TestOutcome.CreateLogDirectory();
        foreach (var log in System.IO.Directory.GetFiles(Directory, "*.log"))
            File.Copy(log, Path.Combine(kept, Path.GetFileName(log)));
        (await ScriptAsync("down")).Succeeded();
        (await ScriptAsync("up")).Succeeded();
    }

    public static void NeedsRoot()
    {
        if (!Environment.IsPrivilegedProcess)
            Assert.Skip("needs root: containers and network namespaces");
    }

    public string NewName() => $"c{Interlocked.Increment(ref _names)}";

    public Task<CommandResult> ScriptAsync(string verb, params string[] arguments) =>
        TestCommands.RunAsync(Script, [verb, Directory, .. arguments]);

    public Task<CommandResult> OrcAsync(params string[] arguments) => ScriptAsync("orc", arguments);

    /// <summary>Runs a shell script by <c>orc run</c>.</summary>
    public Task<CommandResult> ShellAsync(string script, params string[] flags) => OrcAsync(["run", .. flags, Image, "sh", "-c", script]);

    /// <summary>Runs a script in the background, and returns the container's name.</summary>
    public async Task<string> BackgroundAsync(string script, params string[] flags)
    {
        var name = NewName();
        (await ShellAsync(script, ["-d", "--name", name, .. flags])).Succeeded();
        return name;
    }

    public async Task<string> InspectAsync(string name, string template) => (await OrcAsync("inspect", "-f", template, name)).Succeeded().Trim();

    public async Task RemoveAsync(params string[] names) => (await OrcAsync(["rm", "-f", "-v", .. names])).Succeeded();

    /// <summary>Starts orc as a process that the test can talk to.</summary>
    public Process Start(params string[] arguments) => TestCommands.Start(Script, ["orc", Directory, .. arguments]);

    /// <summary>Starts orc on a terminal. Text that is written to its input counts as typed.</summary>
    public Process StartOnTerminal(string stty, params string[] arguments)
    {
        var line = string.Join(' ', ((string[])["orc", Directory, .. arguments]).Prepend(Script).Select(a => $"'{a.Replace("'", "'\\''", StringComparison.Ordinal)}'"));
        return TestCommands.Start("script", ["-qefc", $"{stty}; exec {line}", "/dev/null"]);
    }

    /// <summary>Reads until the text has arrived. A failure shows the received text.</summary>
    public static async Task<string> ReadUntilAsync(Process process, string text)
    {
        using var limit = new CancellationTokenSource(Wait.Limit);
        var seen = "";
        var buffer = new char[1024];
        try
        {
            while (!seen.Contains(text, StringComparison.Ordinal))
            {
                var read = await process.StandardOutput.ReadAsync(buffer, limit.Token);
                Assert.True(read > 0, $"it ended and never said \"{text}\": {seen}");
                seen += new string(buffer, 0, read);
            }
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"it did not say \"{text}\" in time, but: {seen}");
        }
        return seen;
    }

    public static async Task<int> EndAsync(Process process)
    {
        using var limit = new CancellationTokenSource(Wait.Limit);
        await process.WaitForExitAsync(limit.Token);
        return process.ExitCode;
    }

    public Task<CommandResult> OrcWithInputAsync(string input, params string[] arguments) =>
        TestCommands.RunAsync(Script, ["orc", Directory, .. arguments], input: input);

    public static JsonNode Json(string text) => JsonNode.Parse(text)!;

    private static string Script => Path.Combine(SourceTree.Root, "integration/machine.sh");
}

[CollectionDefinition(Name)]
public sealed class MachineDefinition : ICollectionFixture<Machine>
{
    public const string Name = "machine";
}
