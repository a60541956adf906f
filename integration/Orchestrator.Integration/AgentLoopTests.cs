using Xunit;

namespace Orchestrator.Integration;

/// <summary>A fault in one loop of a real agent leaves the others, the session and the replicas alone.</summary>
[Collection(LabDefinition.Name)]
public sealed class AgentLoopTests : IAsyncLifetime
{
    private const string Vital = "vital ", Hook = "Orchestrator.LoopFaults.dll";

    private readonly Lab _lab = new Lab { ServerCount = 1, WorkerCount = 1 };

    private string Worker => Path.Combine(_lab.Directory, "agent1");

    private string[] Starts =>
        Path.Combine(Worker, "starts") is var file && File.Exists(file) ? File.ReadAllLines(file) : [];

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    [AfterGate]
    public async Task A_fault_in_each_loop_in_turn_ends_no_session_and_no_other_loop()
    {
        Lab.NeedsRoot();
        Assert.SkipUnless(File.Exists(Lab.Program("orcd.dll")), "a program that is compiled ahead of time has no hook");
        await RestartWithHookAsync();
        var first = await ScaleAsync(1);
        var loops = Starts.ToLookup(name => name.StartsWith(Vital, StringComparison.Ordinal));
        var sessions = CountInLog("connected to the cluster");

        await FailAsync([.. loops[false]], starts: 2);
        var both = await ScaleAsync(2);

        Assert.Equal(
            ["fencing", "node", "pauses of the machine", "session", "standbys"],
            loops[true].Select(name => name[Vital.Length..]).Order());
        Assert.Equal(loops[true].Concat(loops[false]).Concat(loops[false]).Order(), Starts.Order());
        Assert.Equal(loops[false].Count(), CountInLog("has failed, and begins again"));
        Assert.Equal(sessions, CountInLog("connected to the cluster"));
        Assert.Contains(Assert.Single(first), both);

        await FailAsync(["disks"], starts: 3);
        await FailAsync(["disks"], starts: 4);
        await Wait.UntilAsync(async () => (await _lab.OrcAsync("doctor")).Output.Contains(
            "agent1: node: loop \"disks\" keeps failing with InvalidDataException", StringComparison.Ordinal));
    }

    private async Task RestartWithHookAsync()
    {
        await _lab.AllowSlowRestartsAsync();
        var (hook, command) = (Path.Combine(Worker, Hook), Path.Combine(Worker, "command"));
        File.Copy(Path.Combine(AppContext.BaseDirectory, Hook), hook);
        File.WriteAllText(command, $"env\0DOTNET_STARTUP_HOOKS={hook}\0{File.ReadAllText(command)}");
        (await _lab.ScriptAsync("restart", "agent1")).Succeeded();
        await Wait.UntilAsync(() => Starts.Contains("own certificate"), "the last loop");
    }

    private async Task FailAsync(string[] loops, int starts)
    {
        foreach (var name in loops)
            File.WriteAllText(Path.Combine(Worker, $"{name}.fault"), "");
        await Wait.UntilAsync(() => loops.All(name => Starts.Count(name.Equals) >= starts), "the new starts");
    }

    private async Task<List<string>> ScaleAsync(int replicas)
    {
        (await _lab.ApplyAsync($$"""
            name: shop
            services:
              web: {image: {{Lab.Registry}}/busybox:1, command: [sleep, "1000"], scale: {{replicas}}}
            """)).Succeeded();
        return [.. (await _lab.RunningAsync("shop")).Select(replica => Lab.Text(replica, "id"))];
    }

    private int CountInLog(string text) =>
        File.ReadLines(Path.Combine(Worker, "log")).Count(line => line.Contains(text, StringComparison.Ordinal));
}
