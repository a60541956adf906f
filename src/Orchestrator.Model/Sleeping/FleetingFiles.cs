using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Sleeping;

/// <summary>Tells which files of a container a user would miss after its sleep, which ends the container.</summary>
public static class FleetingFiles
{
    private const long StartMs = 10_000;

    private static readonly string[] ScratchTrees = ["/dev", "/run", "/var/run", "/var/lock", "/var/log", "/var/cache"];
    private static readonly string[] StartTrees = ["/etc", "/tmp", "/var/tmp"];
    private static readonly string[] ScratchEndings = ["/__pycache__", "/.cache", "/.npm", ".pid", "sh_history"];

    /// <summary>A preview sleeps without being asked to, unless its file names an idle time.</summary>
    public static bool AreKept(Service service) =>
        PreviewNames.IsPreview(service.Stack) && service.Spec.Sleep is { AfterMs: 0 };

    /// <summary>True for a file or directory that programs make again when they need it.</summary>
    public static bool IsScratch(string path) => ScratchTrees.Any(tree => DataPaths.IsWithin(path, tree))
        || ScratchEndings.Any(ending => path.EndsWith(ending, StringComparison.Ordinal))
        || path.StartsWith("/tmp/hsperfdata_", StringComparison.Ordinal);

    /// <summary>Many images write settings at each start, and so do it again after a sleep.</summary>
    /// <param name="ageMs">The age of the container when the file was last changed.</param>
    public static bool IsData(string file, long ageMs) => !IsScratch(file) && (ageMs > StartMs || !IsOfStart(file));

    /// <summary>Returns a tmpfs that seems to be meant for data, or null.</summary>
    public static string? FindDataInMemory(ServiceSpec spec) => spec.Container.Mounts
        .Where(mount => mount is { Type: MountType.Tmpfs, ReadOnly: false })
        .Select(mount => DataPaths.Normalize(mount.Target))
        .FirstOrDefault(path => !IsScratch(path) && !StartTrees.Contains(path));

    /// <summary>Returns what a user who asks for sleep must know about the service's files, or null.</summary>
    public static string? FindWarning(StackSpec stack, ServiceSpec spec)
    {
        if (FindDataInMemory(spec) is { } tmpfs)
            return $"sleep deletes the files in the tmpfs {tmpfs}, and repeats no job; use a volume to keep them";
        var job = stack.Services.Where(other => other.Job is { Cron: null } || SleepRules.IsAwaited(stack, other))
            .FirstOrDefault(other => other.DependsOn.Any(needed => needed.Service == spec.Name));
        var hasVolume = spec.Container.Mounts.Any(mount => mount is { Type: not MountType.Tmpfs, ReadOnly: false });
        return job is null || hasVolume ? null
            : $"sleep deletes all files outside volumes, and does not repeat the job {job.Name}; add a volume";
    }

    private static bool IsOfStart(string path) => StartTrees.Any(tree => DataPaths.IsWithin(path, tree));
}
