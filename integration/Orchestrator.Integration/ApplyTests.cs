using Xunit;

namespace Orchestrator.Integration;

/// <summary>The exit code of <c>orc apply</c> tells a pipeline whether it may continue.</summary>
public sealed class ApplyTests(Lab lab) : LabTest
{
    [Fact]
    [AfterGate]
    public async Task A_migration_that_fails_stops_the_pipeline()
    {
        var file = $"""
            name: {Name}
            services:
              migrate:
                image: {Lab.Registry}/busybox:1
                command: ["sh", "-c", "sleep 1; echo no such table; exit 3"]
                deploy:
                  mode: replicated-job
                  restart_policy:
                    condition: none
            """;
        var failed = await lab.ApplyAsync(file);
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("migrate.1 failed: exit code 3\n    migrate.1 | no such table", failed.Error, StringComparison.Ordinal);
        Assert.EndsWith("migrate: 1/1 done\n", (await lab.ApplyAsync(file.Replace("exit 3", "exit 0", StringComparison.Ordinal))).Succeeded(), StringComparison.Ordinal);
        Assert.Contains(
            "1/1 completed", (await lab.OrcAsync("service", "ls", Name)).Succeeded(), StringComparison.Ordinal);
        await lab.RemoveStackAsync(Name);
    }
}
