using Xunit;

namespace Orchestrator.Integration;

/// <summary>The cluster's owner demands isolation, and a deployer applies a file that does not mention it.</summary>
public sealed class DemandTests(Lab lab) : LabTest
{
    private string _token = "";

    private string Project => Directory.CreateDirectory(Path.Combine(lab.Laptop, Name)).FullName;

    [Fact, Slow(Part.Cluster)]
    public async Task A_demand_holds_for_builds_previews_and_services_that_run_already()
    {
        _token = (await lab.OrcAsync("token", "create", Name, "--role", $"{Name}=deployer")).Succeeded().Trim();
        await DemandAsync("--previews", "user");

        await ApplyAsync("first");
        await ApplyAsync("second", "--preview", "pr", "--no-data");

        Assert.Equal((false, false), await FindMappedAsync(Name));
        Assert.Equal((true, true), await FindMappedAsync($"{Name}.pr"));

        Assert.Contains($"{Name}/web", await DemandAsync("--isolation", "user", "--egress", "none"));
        await Wait.UntilAsync(async () => await FindMappedAsync(Name) == (false, true));
        await ApplyAsync("third");

        Assert.Equal((true, true), await FindMappedAsync(Name));
        await lab.OrcAsync("exec", $"{Name}/web", "nslookup", "outside.test");
        await Wait.UntilAsync(async () =>
            (await lab.OrcAsync("service", "ls", Name)).Error.Contains("outside.test", StringComparison.Ordinal));
        await DemandAsync("--isolation", "none", "--previews", "none", "--egress", "any");
    }

    private async Task<string> DemandAsync(params string[] flags) =>
        (await lab.OrcAsync(["stack", "demand", Name, .. flags])).Succeeded();

    // The second number of a map is the id that root has on the node.
    private async Task<(bool Build, bool Replica)?> FindMappedAsync(string stack)
    {
        var maps = await lab.OrcAsync("exec", $"{stack}/web", "cat", "/map", "/proc/self/uid_map");
        return maps.Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
            is [_, var build, _, _, var replica, _] ? (build != "0", replica != "0") : null;
    }

    private async Task ApplyAsync(string version, params string[] flags)
    {
        await File.WriteAllTextAsync($"{Project}/Dockerfile", $"""
            FROM {Lab.Registry}/busybox:1
            RUN echo {version} && cat /proc/self/uid_map >/map
            """);
        await File.WriteAllTextAsync(
            $"{Project}/compose.yaml", "services: {web: {build: ., command: sleep 1000, stop_signal: SIGKILL}}");
        (await lab.ScriptAsync("run",
        [
            "laptop", "env", "-C", Project, "-u", "ORC_CONTEXT", $"ORC_API_TOKEN={_token}", "ORC_SERVERS=10.99.0.1",
            Lab.Program("orc"), "apply", .. flags,
        ])).Succeeded();
    }
}
