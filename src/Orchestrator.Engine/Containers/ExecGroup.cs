using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Engine.Containers;

/// <summary>
/// The cgroup of a command that `exec` runs in a container. It is inside the container's cgroup, so the container's
/// limits apply. All processes that the command has started can be found there and killed with it. With cgroup version
/// 1, this cgroup exists in one hierarchy only, because that is enough to find the processes.
/// </summary>
internal sealed class ExecGroup
{
    private const string AttachedPrefix = "exec-", DetachedPrefix = "detached-";
    private const int Attempts = 200;
    private const uint Mode = 0x1ED;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(10);
    private static readonly Lazy<CgroupLayout> s_layout = new(() => OneHierarchy(CgroupLayout.Read()));

    private readonly Cgroup _group;
    private readonly string _name;

    private ExecGroup(string container, string name) => (_group, _name) = (new Cgroup(s_layout.Value, $"{container}/{name}"), name);

    /// <summary>The value of the runtime's option <c>--cgroup</c>, which starts the command in this cgroup.</summary>
    public string Option => $"{(s_layout.Value.V1 is [var first, ..] ? first.Controllers[0] : "cgroup")}:{_name}";

    /// <param name="container">The path of the container's cgroup.</param>
    /// <param name="isDetached">If true, the command continues when the agent ends.</param>
    public static ExecGroup Create(string container, bool isDetached)
    {
        var group = new ExecGroup(container, (isDetached ? DetachedPrefix : AttachedPrefix) + Guid.NewGuid().ToString("N")[..12]);
        var directory = group._group.Directories.Single();
        return FileSystem.TryMakeDirectory(directory, Mode) is 0 or Errno.EEXIST
            ? group : throw new ContainerException($"the command's control group {directory} cannot be made; the container may have ended");
    }

    /// <summary>Kills the command's remaining processes, and removes its cgroup.</summary>
    public async Task EndAsync()
    {
        for (var attempt = 1; !TryRemove() && attempt < Attempts; attempt++)
        {
            _group.KillAll();
            await Task.Delay(s_pause);
        }
    }

    public Task KillFromBelowAsync() => Task.Run(() =>
    {
        try
        {
            ProcessTree.KillFromBelow(_group);
        }
        catch (DirectoryNotFoundException)
        {
            // The container has just ended, and its processes with it.
        }
    });

    /// <summary>Kills the commands that were still running when the last agent was killed. Detached commands continue,
    /// because they do not need an agent.</summary>
    public static async Task EndAbandonedAsync(string container)
    {
        foreach (var name in NamesIn(container))
        {
            var group = new ExecGroup(container, name);
            if (name.StartsWith(AttachedPrefix, StringComparison.Ordinal))
                await group.EndAsync();
            else
                group.TryRemove();
        }
    }

    private static List<string> NamesIn(string container)
    {
        var directory = new DirectoryInfo(new Cgroup(s_layout.Value, container).Directories.Single());
        return !directory.Exists ? [] : [.. directory.EnumerateDirectories().Select(d => d.Name)
            .Where(n => n.StartsWith(AttachedPrefix, StringComparison.Ordinal) || n.StartsWith(DetachedPrefix, StringComparison.Ordinal))];
    }

    public bool TryRemove()
    {
        try
        {
            return _group.Remove();
        }
        // The container has just ended, so its cgroup was removed with everything inside.
        catch (DirectoryNotFoundException)
        {
            return true;
        }
    }

    private static CgroupLayout OneHierarchy(CgroupLayout all) =>
        all.Unified is not null ? all with { V1 = [] } : all with { V1 = [all.V1.First(h => !h.Controllers[0].StartsWith("name=", StringComparison.Ordinal))] };
}
