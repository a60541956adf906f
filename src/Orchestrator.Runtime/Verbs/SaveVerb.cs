using Orchestrator.Linux;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Checkpoints;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Verbs;

/// <summary>Saves the processes of a frozen container into a directory, for the engine. They stay frozen.</summary>
internal static class SaveVerb
{
    public const string Name = "save";

    private const int LimitSeconds = 600;

    public static int Run(string root, string[] args)
    {
        var arguments = Arguments.Parse(args, [], [], 3);
        var container = new Container(root, arguments.Operand(0, "the container's id"));
        var checkpoint = arguments.Operand(1, "the directory of the checkpoint");
        var (record, config) = (container.RequireRecord(), container.Config);
        using var process = container.RequireProcess(record, Name);
        if (FindObstacle(config) is { } obstacle)
            throw new RefusedException(obstacle);
        using var criu = new CriuRun("dump", checkpoint, arguments.Operand(2, "the PATH with criu"));
        criu.Add("--tree", $"{record.Pid}", "--leave-running", "--freeze-cgroup", FreezerDirectory(record));
        criu.Add("--skip-in-flight", "--network-lock", "skip", "--ghost-limit", "64M");
        criu.JoinNetwork($"/proc/{record.Pid}/ns/net");
        AddMounts(criu, record, config);
        var streams = SavedStream.Find(record);
        foreach (var stream in streams.Where(s => !s.IsPipe))
            criu.Add("--external", stream.Key);
        using var ended = criu.Run(new CloneOptions(), LimitSeconds);
        if (Processes.Reap(ended.PidFd).Code != 0 || !File.Exists(Path.Combine(checkpoint, "inventory.img")))
            throw criu.Failure();
        SavedStream.Write(checkpoint, streams);
        return 0;
    }

    private static void AddMounts(CriuRun criu, ContainerRecord record, RuntimeConfig config)
    {
        var facts = ContainerLaunch.Facts(config, record.Bundle, record.Id, new LaunchDescriptors(-1, -1));
        foreach (var mount in OuterMount.All(config, facts))
            if (mount.FindIn(record.Pid) is { } path)
                criu.Add("--external", $"mnt[{path}]:{mount.Key}");
    }

    private static string FreezerDirectory(ContainerRecord record) =>
        (Container.Cgroups.Find("freezer")?.Hierarchy ?? Container.Cgroups.Unified)?.Directory(record.CgroupPath)
        ?? throw new RefusedException("this machine cannot freeze cgroups");

    private static string? FindObstacle(RuntimeConfig config)
    {
        var namespaces = NamespaceTable.Read(config.Linux);
        if (config.Process?.Terminal == true)
            return "it has a terminal; create it without --tty";
        if (!namespaces.IsNew(NamespaceKinds.Pid) || !namespaces.IsNew(NamespaceKinds.Ipc))
            return "it shares its pid or IPC namespace; create it without --pid and --ipc";
        if (config.Hooks is not null)
            return "it uses a GPU; create it without --gpus";
        // Criu would follow links in the path, which may lead out of the volume.
        return config.Mounts.FirstOrDefault(m => MountOptions.Parse(m, "mounts").Subdirectory is not null) is { } part
            ? $"its mount {part.Destination} is a subpath of a volume; mount the whole volume" : null;
    }
}
