using System.Diagnostics;
using System.Globalization;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Engine.Containers;

/// <summary>Kills children before their parents. An orphan would go to the container's first process, and stay a zombie
/// if that process reaps none.</summary>
internal static class ProcessTree
{
    private const int Continue = 18, Stop = 19;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    /// <summary>Kills the processes of a cgroup. The caller must kill those that are left after the time
    /// limit.</summary>
    public static void KillFromBelow(Cgroup group)
    {
        var clock = Stopwatch.StartNew();
        for (var round = 0; clock.Elapsed < s_patience && group.Processes() is { Count: > 0 } all; round++)
        {
            foreach (var pid in all)
                Cgroup.Send(pid, Stop);
            foreach (var pid in all.Where(pid => StateOf(pid) == 'T'))
                Advance(pid, round);
            Thread.Yield();
        }
    }

    private static void Advance(int pid, int round)
    {
        var children = ChildrenOf(pid);
        if (children.Count == 0)
            Cgroup.Send(pid, Signals.Kill);
        else if (children.Exists(child => StateOf(child) == 'Z'))
        {
            // The parent must reap its child, but a loop would start the next one. So it runs for varying moments.
            Cgroup.Send(pid, Continue);
            Thread.SpinWait(1 << (round % 14));
            Cgroup.Send(pid, Stop);
        }
    }

    private static char StateOf(int pid) =>
        Read($"/proc/{pid}/stat") is { Length: > 0 } stat ? stat[stat.LastIndexOf(')') + 2] : 'X';

    private static List<int> ChildrenOf(int pid) =>
    [
        .. Read($"/proc/{pid}/task/{pid}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(child => int.Parse(child, CultureInfo.InvariantCulture)),
    ];

    private static string Read(string path)
    {
        try
        {
            return FileSystem.ReadText(path);
        }
        catch (LinuxException)
        {
            return "";
        }
    }
}
