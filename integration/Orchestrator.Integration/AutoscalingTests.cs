using Xunit;

namespace Orchestrator.Integration;

/// <summary>A service with autoscaling gets more replicas under load.</summary>
[Slow(Part.Cluster)]
public sealed class AutoscalingTests(Lab lab) : LabTest
{
    [Fact]
    public async Task A_busy_service_gets_another_replica_and_people_choose_within_its_bounds()
    {
        // The reservation is small, so that the load exceeds it even if other processes need the CPU.
        (await lab.ApplyAsync($$"""
            name: {{Name}}
            services:
              web:
                image: {{Lab.Registry}}/busybox:1
                command: ["sh", "-c", "while true; do true; done"]
                stop_grace_period: 100ms
                deploy:
                  resources:
                    limits: {cpus: "0.2"}
                    reservations: {cpus: "0.05"}
                  x-orc-autoscale: {max: 2, cpu: 50%, warmup: 0s}
            """)).Succeeded();
        var grown = await Wait.UntilAsync("a second replica", async () => (await lab.RunningAsync(Name)).Count == 2);
        lab.Report($"a second replica after {grown.TotalSeconds:F1} s");
        Assert.Contains(
            "2/2 (auto 1-2, cpu ", (await lab.OrcAsync("service", "ls", Name)).Output, StringComparison.Ordinal);
        Assert.Contains("x-orc-autoscale keeps it within 1 to 2",
            (await lab.OrcAsync("service", "scale", $"{Name}/web", "3")).Error, StringComparison.Ordinal);
        await lab.RemoveStackAsync(Name);
    }
}
