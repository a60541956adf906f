using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Linux.Tapes;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Adds the system calls by which the child joins its cgroups of version 1. It writes to <c>tasks</c>, which moves only
/// one thread, because this is faster than <c>cgroup.procs</c>. The child has only this thread. For version 2 no call
/// is needed, because clone3 creates the child in its cgroup.
/// </summary>
internal static class CgroupSteps
{
    public static void Join(Tape tape, LaunchFacts facts) =>
        Join(tape, facts.Cgroups, h => h.Controllers.Select(facts.CgroupPaths.GetValueOrDefault).FirstOrDefault(p => p is not null) ?? facts.CgroupPath);

    public static void Join(Tape tape, CgroupLayout layout, string path) => Join(tape, layout, _ => path);

    private static void Join(Tape tape, CgroupLayout layout, Func<CgroupHierarchy, string> pathIn)
    {
        foreach (var hierarchy in layout.V1)
        {
            var tasks = tape.Add("linux.cgroupsPath", Syscall.openat, HereDirectory, hierarchy.Directory(pathIn(hierarchy)) + "/tasks",
                Argument.Flags(OpenFlags.WriteOnly | OpenFlags.CloseOnExec), 0);
            tape.Add("linux.cgroupsPath", Syscall.write, tasks, "0", 1);
        }
    }
}
