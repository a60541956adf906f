using System.Text.Json.Nodes;

namespace Orchestrator.Integration;

/// <summary>Hands the cluster from one test to the next.</summary>
internal sealed class SharedLab(Lab lab)
{
    // The mark is a file, because a lab that stays up can outlive an interrupted run.
    private string InUse => Path.Combine(lab.Directory, "in-use");

    /// <summary>Makes a new cluster if the last test has not left this one in order.</summary>
    public async Task BeginTestAsync()
    {
        if (File.Exists(InUse) || !Directory.Exists(lab.Laptop))
            await lab.CreateAsync();
        await File.WriteAllTextAsync(InUse, "");
    }

    public async Task EndTestAsync()
    {
        TestCommands.KillAll();
        try
        {
            if (TestOutcome.HasFailed)
                return;
            await AwaitHealthyAsync();
            await lab.RestoreShippedTimesAsync();
            await EmptyAsync();
            File.Delete(InUse);
        }
        finally
        {
            if (File.Exists(InUse))
                await lab.SaveLogsAsync();
        }
    }

    // The doctor asks each machine. A node's status would not do, because a dead node stays ready for a while.
    private Task<TimeSpan> AwaitHealthyAsync() => Wait.UntilAsync("all six machines to answer", async () =>
        await lab.OrcAsync("doctor", "-o", "json") is { Output: ['{', ..] report }
        && JsonNode.Parse(report)!["examined"]!.AsArray().Count == lab.ServerCount + lab.WorkerCount);

    private async Task EmptyAsync()
    {
        foreach (var stack in await lab.OrcListAsync("stack", "ls"))
            await lab.OrcAsync("stack", "rm", Lab.Text(stack!, "name"));
        await Wait.UntilAsync("the end of all replicas", async () => (await lab.OrcListAsync("ps")).Count == 0);
        await Wait.UntilAsync(async () => (await lab.OrcListAsync("preview", "ls")).Count == 0);
        (await lab.OrcAsync("volume", "prune", "--cluster", "--force", "--accept", "protected-volume")).Succeeded();
        foreach (var path in (await lab.OrcListAsync("volume", "ls")).Where(v => Lab.Text(v!, "name").StartsWith('/')))
            await lab.OrcAsync(
                "volume", "rm", "--force", Lab.Text(path!, "name"), "--node", Lab.Text(path!, "hostname"));
        string[] allButContext = [lab.Laptop, "-mindepth", "1", "!", "-name", "admin.json", "-delete"];
        (await TestCommands.RunAsync("find", allButContext)).Succeeded();
    }
}
