using Xunit;

namespace Orchestrator.Integration;

/// <summary>Scripts that deploy each release with files of its own, or that switch a variable, end with 0.</summary>
[AfterGate]
public sealed class ReleaseScriptTests(Lab lab) : LabTest
{
    private string Releases => $"/srv/{Name}";

    [Fact]
    public async Task Each_release_gets_its_own_files_until_a_container_has_written_to_them()
    {
        var prepare = $"for v in 1 2 3; do mkdir -p {Releases}/$v/lib; echo $v >{Releases}/$v/lib/code; done";
        (await lab.ScriptAsync("run", "agent1", "sh", "-c", prepare)).Succeeded();
        (await ApplyAsync("VERSION=1", "MAINTENANCE=on")).Succeeded();

        var second = await ApplyAsync("VERSION=2");

        second.Succeeded();
        Assert.Equal("2\n", (await lab.OrcAsync("exec", $"{Name}/web", "cat", "/app/lib/code")).Succeeded());
        (await lab.OrcAsync("exec", $"{Name}/web", "touch", "/app/lib/upload", "/bin/upload")).Succeeded();
        var third = await ApplyAsync("VERSION=3");
        Assert.Equal((1, 2), (third.ExitCode, third.Error.Split("(risk: other-data)").Length - 1));
    }

    private async Task<CommandResult> ApplyAsync(params string[] variables)
    {
        var file = Path.Combine(lab.Laptop, $"{Name}.yaml");
        await File.WriteAllTextAsync(file, $$"""
            name: {{Name}}
            services:
              web:
                image: {{Lab.Registry}}/busybox:1
                command: [sleep, "9999"]
                stop_signal: SIGKILL
                environment: { MAINTENANCE: "${MAINTENANCE:-}" }
                volumes: ["{{Releases}}/${VERSION}:/app", "static:/bin"]
                deploy: { placement: { constraints: [node.hostname==agent1] } }
            volumes:
              static: { name: "{{Name}}_static-${VERSION}" }
            """);
        return await lab.ScriptAsync("run", ["laptop", "env", .. variables, Lab.Program("orc"), "apply", "-f", file]);
    }
}
