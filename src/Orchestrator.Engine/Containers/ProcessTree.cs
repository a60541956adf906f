using System.Diagnostics;
using System.Globalization;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Engine.Containers;

/// <summary>Kills children before their parents. An orphan would go to the container's first process, and stay a zombie
/// if that process reaps none.</summary>
internal static class ProcessTree
{
    private const int Continue = 18, Stop = 19, KillsMost = 500;

    // The time counts from the last kill, because the processes of a busy or throttled container advance slowly.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    /// <summary>Kills the processes of a cgroup. The caller must kill those that are left, because they hang or start
    /// new ones without end.</summary>
    public static void KillFromBelow(Cgroup group)
    {
        var (clock, killed) = (Stopwatch.StartNew(), new HashSet<int>());
        for (var round = 0; clock.Elapsed < s_patience && killed.Count < KillsMost; round++)
        {
            if (group.Processes() is not { Count: > 0 } all)
                return;
            foreach (var pid in all)
                Cgroup.Send(pid, Stop);
            foreach (var pid in all.Where(pid => StateOf(pid) == 'T'))
                if (Advance(pid, round) && killed.Add(pid))
                    clock.Restart();
            Thread.Sleep(1);
        }
    }

    /// <returns>True if the process has no children, and is killed.</returns>
    private static bool Advance(int pid, int round)
    {
        var children = ChildrenOf(pid);
        if (children.Count == 0)
            Cgroup.Send(pid, Signals.Kill);
        else if (children.Exists(child => StateOf(child) == 'Z'))
            LetReap(pid, round);
        return children.Count == 0;
    }

    // A loop starts its next child right after the reaping, so the parent mostly runs for varying moments. On a busy
    // machine it gets no processor in these, so it sometimes runs until the next round.
    private static void LetReap(int pid, int round)
    {
        Cgroup.Send(pid, Continue);
        if (round % 5 == 0)
            return;
        Thread.SpinWait(1 << (round % 14));
        Cgroup.Send(pid, Stop);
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
