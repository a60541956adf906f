using System.Diagnostics;
using Orchestrator.Agent.Doctor;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Agent.Doctor;

public sealed class OpenFilesTests
{
    [Fact]
    public async Task The_limit_in_force_is_told_and_can_be_raised()
    {
        var before = FileDescriptors.ReadLimit();
        var lower = before - 1;
        try
        {
            // `prlimit` keeps the hard limit if no number follows the colon.
            await SetAsync($"{lower}:");
            var facts = await new MachineExamination(Path.GetTempPath(), isInUse: false).GatherAsync(Deadline);
            Assert.Equal(lower, facts.OpenFilesMax);

            FileDescriptors.RaiseLimit();

            Assert.True(FileDescriptors.ReadLimit() >= before);
        }
        finally
        {
            await SetAsync($"{before}:");
        }
    }

    private static CancellationToken Deadline => TestContext.Current.CancellationToken;

    private static async Task SetAsync(string limits)
    {
        using var program = Process.Start("prlimit", ["--pid", $"{Environment.ProcessId}", $"--nofile={limits}"]);
        await program.WaitForExitAsync(Deadline);
        Assert.Equal(0, program.ExitCode);
    }
}
