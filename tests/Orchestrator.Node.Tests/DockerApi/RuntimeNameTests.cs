using Xunit;

namespace Orchestrator.Tests.DockerApi;

[AfterGate]
public sealed class RuntimeNameTests
{
    [Theory]
    [InlineData("Runtime", "orc-userns", "orc-userns", "grep -v 4294967295 /proc/self/uid_map")]
    [InlineData("Isolation", "user", "orc-userns", "grep -v 4294967295 /proc/self/uid_map")]
    [InlineData("Runtime", "runsc", "runsc", "dmesg | grep gVisor")]
    public async Task A_runtime_gives_its_level(string field, string value, string runtime, string proof)
    {
        Assert.SkipWhen(
            runtime == "runsc" && !File.Exists(Path.Combine(SourceTree.Root, ".cache/runsc/runsc")),
            "needs runsc: scripts/runsc.sh");
        await using var lab = await DockerLab.OpenAsync();
        await lab.TryIsolationAsync();
        await lab.DoAsync(
            "POST /containers/create?name=inside",
            $$"""{"Image":"busybox:1","Cmd":["sh","-c","{{proof}}"],"HostConfig":{"{{field}}":"{{value}}"} }""");

        await lab.DoAsync("POST /containers/inside/start");

        Assert.Equal(0, (int)(await lab.DoAsync("POST /containers/inside/wait"))["StatusCode"]!);
        Assert.Equal(runtime, $"{(await lab.DoAsync("GET /containers/inside/json"))["HostConfig"]!["Runtime"]}");
        Assert.NotNull((await lab.DoAsync("GET /info"))["Runtimes"]![runtime]);
    }
}
