using Orchestrator.Keeping;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Checkpoints;

/// <summary>Restores a container's processes in its new cgroup. The first one becomes a child of the keeper.</summary>
internal sealed class ContainerRestore(Container container, RuntimeConfig config, LaunchFacts facts)
{
    // The engine waits for a start for one minute.
    private const int LimitSeconds = 50;

    private readonly string _checkpoint = config.Annotations[RestoreAnnotations.Checkpoint];

    public static bool IsAskedFor(RuntimeConfig config) =>
        config.Annotations.ContainsKey(RestoreAnnotations.Checkpoint);

    public ChildProcess Run()
    {
        using var criu = new CriuRun("restore", _checkpoint, config.Annotations[RestoreAnnotations.SearchPath]);
        using var nothing = LaunchPipes.MoveUp(FileSystem.Open("/dev/null", OpenFlags.ReadWrite));
        using var unified = facts.Cgroups.Unified is not { } hierarchy ? null
            : FileSystem.Open(hierarchy.Directory(facts.CgroupPath), OpenFlags.Path | OpenFlags.Directory);
        var pidFile = container.RestoredPidPath;
        criu.Add("--restore-detached", "--restore-sibling", "--root", RootSteps.RootPath(config, facts));
        criu.Add("--pidfile", pidFile, "--work-dir", Path.GetDirectoryName(pidFile)!);
        foreach (var mount in OuterMount.All(config, facts))
            criu.Add("--external", $"mnt[{mount.Key}]:{mount.Source}");
        Enter(criu);
        GiveStreams(criu, nothing.Number());
        criu.Run(new(NamespaceKinds.Mount, unified?.Number() ?? -1, Sibling: true), LimitSeconds).Dispose();
        // Only the keeper learns criu's exit code, so the pid file is the sign of success.
        if (!File.Exists(pidFile) || !int.TryParse(File.ReadAllText(pidFile), out var pid))
            throw criu.Failure();
        // The program may have ended already, and the keeper then reports its exit code.
        return new ChildProcess(pid, Processes.Find(pid, Processes.StartTime(pid) ?? 0));
    }

    // The restored processes inherit all this from criu, so they never run without their limits.
    private void Enter(CriuRun criu)
    {
        var (tape, namespaces) = (criu.Tape, NamespaceTable.Read(config.Linux));
        ProcessSteps.Begin(tape, facts with { Descriptors = new(LaunchDescriptors.ErrorPipeInChild, -1) });
        CgroupSteps.Join(tape, facts);
        if (namespaces.IsNew(NamespaceKinds.Cgroup))
            tape.Add("linux.namespaces", Syscall.unshare, (int)NamespaceKinds.Cgroup);
        if (namespaces.Joined.FirstOrDefault(use => use.Kind == NamespaceKinds.Network) is { Path: { } network })
            criu.JoinNetwork(network);
        // The other sysctls would apply to the host here. Criu restores them with their namespaces.
        var ofNetwork = config.Linux.Sysctl.Where(s => s.Key.StartsWith("net", StringComparison.Ordinal));
        var linux = config.Linux with { Sysctl = ofNetwork.ToDictionary() };
        SysctlSteps.Add(tape, config with { Linux = linux }, namespaces);
        RootSteps.Separate(tape);
        RootSteps.Mount(tape, config, facts);
    }

    private void GiveStreams(CriuRun criu, int nothing)
    {
        int[] streams = [facts.Descriptors.Input, facts.Descriptors.Output, facts.Descriptors.Errors];
        // A program can open /dev/stdout only if its user owns the stream.
        foreach (var stream in streams.Where(s => s >= 0))
            criu.Tape.Add("process.user.uid", Syscall.fchown, stream, config.Process!.User.Uid, uint.MaxValue);
        foreach (var saved in SavedStream.Read(_checkpoint))
            criu.Inherit(saved is { Number: 0, IsPipe: false } ? nothing : streams[saved.Number], saved.Key);
    }
}
