using Xunit;

namespace Orchestrator.Integration;

/// <summary>The lab must not hide a fault by sharing a disk, or by giving orc more than a laptop has.</summary>
public sealed class OwnFilesTests(Lab lab) : LabTest
{
    [Fact]
    [AfterGate]
    public async Task No_machine_sees_the_files_of_another_and_the_user_has_neither_root_nor_an_agent()
    {
        string[] machines = ["laptop", "server1", "agent1", "agent2"];
        string[] places = ["/tmp", "/srv", "/etc", lab.Laptop, Path.Combine(lab.Directory, "agent1")];
        const string writeAndRead = "for place; do hostname >>$place/$0; cat $place/$0; done | sort -u";
        foreach (var machine in machines)
        {
            var seen = await lab.ScriptAsync("run", [machine, "sh", "-c", writeAndRead, Name, .. places]);
            Assert.Equal($"{machine}\n", seen.Output);
        }
        Assert.Equal("65534\n", (await lab.ScriptAsync("run", "laptop", "id", "-u")).Succeeded());
        Assert.Contains("no agent", (await lab.OrcAsync("container", "ls")).Error, StringComparison.Ordinal);
    }
}
