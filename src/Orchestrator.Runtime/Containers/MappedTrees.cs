using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Containers;

/// <summary>
/// The sources of bind mounts with mapped user and group ids. The kernel lets only the owner of a file system map its
/// ids. The container's process may lack this right, so its parent opens these sources before the start.
/// </summary>
internal sealed class MappedTrees : IDisposable
{
    private readonly Dictionary<int, SafeFileHandle> _trees = [];

    public IReadOnlyDictionary<int, int> Numbers => _trees.ToDictionary(t => t.Key, t => t.Value.Number());

    /// <exception cref="RuntimeConfigException">A source does not exist, or its file system does not support mapped
    /// ids.</exception>
    public static MappedTrees Open(RuntimeConfig config, LaunchFacts facts)
    {
        var trees = new MappedTrees();
        if (!config.Mounts.Any(MapsIds))
            return trees;
        var inner = new InnerPaths(config, facts);
        for (var i = 0; i < config.Mounts.Count; i++)
        {
            var (mount, field) = (config.Mounts[i], $"mounts[{i}]");
            // Skip sources inside the container's root. They may be in earlier mounts of the container, which do not
            // exist yet. So the container's process opens these sources later.
            if (!MapsIds(mount) || inner.Find(MountSteps.SourcePath(mount, field, facts)) is not null)
                continue;
            try
            {
                trees._trees[i] = Open(config, mount, MountOptions.Parse(mount, field), MountSteps.SourcePath(mount, field, facts));
            }
            catch (LinuxException e)
            {
                trees.Dispose();
                throw new RuntimeConfigException(field + ".uidMappings", Explain(e, mount.Source));
            }
        }
        return trees;
    }

    /// <summary>
    /// Maps the ids of a bind mount whose source is inside the container's root. The container's process has opened the
    /// source, and its parent takes the descriptor from it.
    /// </summary>
    public static void Map(RuntimeConfig config, int index, SafeFileHandle process)
    {
        var (mount, field) = (config.Mounts[index], $"mounts[{index}]");
        using var tree = FileDescriptors.TakeFrom(process, LaunchDescriptors.MappedTreeInChild);
        try
        {
            Map(tree, config, mount, MountOptions.Parse(mount, field));
        }
        catch (LinuxException e)
        {
            throw new RuntimeConfigException(field + ".uidMappings", e.Message);
        }
    }

    public static string Explain(LinuxException failure, string? path) =>
        failure.Errno != Errno.EINVAL ? failure.Message
        : $"{failure.Message}; the file system of {path} must support mapped ids, as ext4, XFS and btrfs do";

    public void Dispose()
    {
        foreach (var tree in _trees.Values)
            tree.Dispose();
    }

    private static SafeFileHandle Open(RuntimeConfig config, MountConfig mount, MountOptions options, string source)
    {
        var tree = LaunchPipes.MoveUp(OpenSource(source, options));
        Map(tree, config, mount, options);
        return tree;
    }

    // No link in the source may lead out of it.
    private static SafeFileHandle OpenSource(string source, MountOptions options)
    {
        if (options.Subdirectory is not { } subdirectory)
            return DetachedTree.Open(source, options.IsRecursiveBind);
        using var above = FileSystem.Open(source, OpenFlags.Path | OpenFlags.Directory);
        using var found = FileSystem.OpenInRoot(above, subdirectory, OpenFlags.Path);
        return DetachedTree.Open($"/proc/self/fd/{found.Number()}", options.IsRecursiveBind);
    }

    private static void Map(SafeFileHandle tree, RuntimeConfig config, MountConfig mount, MountOptions options)
    {
        using var userNamespace = UserNamespace(config, mount);
        if (userNamespace is not null)
            DetachedTree.Map(tree, userNamespace, options.MapsIdsRecursively == true);
    }

    // Returns whether the ids of this mount must be mapped. Only bind mounts support this. MountSteps refuses mapped
    // ids for other mounts with an error.
    private static bool MapsIds(MountConfig mount) => MountOptions.Binds(mount)
        && (mount.UidMappings.Count + mount.GidMappings.Count > 0
            || mount.Options.Contains("idmap") || mount.Options.Contains("ridmap"));

    // Returns a user namespace with the id maps of the mount, or with those of the container if the mount has none.
    // Returns null if the container has none either. MountSteps then refuses the mount with an error that names the
    // field.
    private static SafeFileHandle? UserNamespace(RuntimeConfig config, MountConfig mount)
    {
        if (mount.UidMappings.Count > 0)
            return CreateUserNamespace(new UserMaps(mount.UidMappings, mount.GidMappings));
        if (config.Linux.Namespaces.FirstOrDefault(n => n.Type == "user") is not { } ns)
            return null;
        return ns.Path is { Length: > 0 } path ? FileSystem.Open(path, OpenFlags.ReadOnly)
            : CreateUserNamespace(new UserMaps(config.Linux.UidMappings, config.Linux.GidMappings));
    }

    /// <summary>
    /// Makes a user namespace that is only used for its id maps. The kernel makes it for a new process, which is killed
    /// afterwards. The open descriptor keeps the namespace.
    /// </summary>
    private static SafeFileHandle CreateUserNamespace(UserMaps maps)
    {
        using var wait = LaunchPipes.Create();
        var tape = new Tape();
        tape.Add("", Syscall.close, wait.Writer.Number());
        tape.Add("", Syscall.read, wait.Reader.Number(), Argument.Of(new byte[1], "{1 byte}"), 1);
        using var child = Launcher.Launch(tape, wait.Writer.Number(), new CloneOptions(NamespaceKinds.User));
        try
        {
            MapWriter.Write(child.Pid, maps, new ProcessConfig());
            return FileSystem.Open($"/proc/{child.Pid}/ns/user", OpenFlags.ReadOnly);
        }
        finally
        {
            Processes.Signal(child.PidFd, Signals.Kill);
            Processes.Reap(child.PidFd);
        }
    }
}
