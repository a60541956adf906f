using Xunit;

namespace Orchestrator.Integration;

/// <summary>Commands report a full disk.</summary>
[Slow(Part.Cluster)]
public sealed class DiskTests(Lab lab) : LabTest
{
    private string Database => $$"""
        name: {{Name}}
        services:
          db:
            image: {{Lab.Registry}}/busybox:1
            command: ["sh", "-c", "dd if=/dev/zero of=/data/x bs=64k; exec sleep 100000"]
            stop_grace_period: 1s
            volumes: ["data:/data"]
        volumes:
          data: { driver_opts: { type: tmpfs, device: tmpfs, o: "size=1m" } }
        """;

    [Fact]
    public async Task A_full_volume_is_named_by_ps_node_ls_and_doctor()
    {
        var full = $"volume {Name}_data is 100% full: 0 B of 1 MiB left";
        (await lab.ApplyAsync(Database)).Succeeded();
        await Wait.UntilAsync("ps to say it", async () =>
            (await lab.OrcAsync("ps", Name)).Output.Contains(full, StringComparison.Ordinal));
        Assert.Contains($": {full}", (await lab.OrcAsync("node", "ls")).Error, StringComparison.Ordinal);
        Assert.Contains(full, (await lab.OrcAsync("doctor")).Output, StringComparison.Ordinal);
        await lab.RemoveStackAsync(Name);
    }
}
