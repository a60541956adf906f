using Xunit;
using static Orchestrator.Conformance.Configs;

namespace Orchestrator.Conformance;

/// <summary>Starts containers while another program changes files that have nothing to do with them.</summary>
public sealed class BusyMachineTests
{
    private const int Starts = 20, Detours = 400, MaxSpins = 5000;

    [Fact]
    public async Task A_rename_elsewhere_fails_no_start_that_follows_a_link_to_a_parent()
    {
        using var bundle = new Bundle();
        var volume = Directory.CreateDirectory(Path.Combine(bundle.Path, "volume")).FullName;
        File.WriteAllText(Path.Combine(volume, "file"), "found");
        // The kernel needs longer for a long link, so a rename is likely to fall into that time.
        var target = string.Concat(Enumerable.Repeat("../etc/", Detours));
        File.CreateSymbolicLink(Path.Combine(bundle.Rootfs, "link"), target);

        var starts = Task.Run(() =>
        {
            for (var i = 0; i < Starts; i++)
                Assert.Equal(new RunResult(0, "found", ""), bundle.Run("cat /etc/m/file", Bind(volume, "/link/m")));
        }, TestContext.Current.CancellationToken);
        RenameUntil(starts, Path.Combine(bundle.Path, "unrelated"));
        await starts;
    }

    private static void RenameUntil(Task end, string file)
    {
        File.WriteAllText(file, "");
        for (var round = 0; !end.IsCompleted; round++)
        {
            File.Move(file, file + ".new");
            File.Move(file + ".new", file);
            // The gaps vary, so that a repeated call can succeed on fast and slow machines.
            Thread.SpinWait(round % MaxSpins);
        }
    }
}
