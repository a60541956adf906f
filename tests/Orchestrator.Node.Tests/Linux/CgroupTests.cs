using Orchestrator.Linux.Cgroups;
using Xunit;

namespace Orchestrator.Tests.Linux;

[AfterGate]
public sealed class CgroupTests
{
    private const int Rounds = 300;

    [Fact]
    public async Task A_cgroup_can_be_emptied_while_another_program_removes_it()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "cgroups need root");
        var layout = CgroupLayout.Read();
        var parent = new Cgroup(layout, $"/orc-test-{Guid.NewGuid():N}");
        try
        {
            for (var round = 0; round < Rounds; round++)
            {
                new Cgroup(layout, $"{parent.Path}/keeper").Create();
                await EmptyDuringRemovalAsync(parent);
            }
            Assert.DoesNotContain(parent.Directories, Directory.Exists);
        }
        finally
        {
            parent.Remove();
        }
    }

    private static async Task EmptyDuringRemovalAsync(Cgroup group)
    {
        var removal = Task.Run(group.Remove, TestContext.Current.CancellationToken);
        try
        {
            while (!removal.IsCompleted)
            {
                Assert.Empty(group.Processes());
                group.KillAll();
            }
        }
        finally
        {
            await removal;
        }
    }
}
