using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Adds the system calls for the mounts of config.json. Each file system is first mounted without a path, then gets its
/// attributes, and is then moved to its path in the container.
/// </summary>
internal sealed class MountSteps(Tape tape, RuntimeConfig config, NamespaceTable namespaces, LaunchFacts facts)
{
    // Only these files below /proc may be mounted over, as LXCFS and similar tools do. Other mounts there could hide
    // files of the kernel.
    private static readonly string[] s_allowedInProc =
        ["/proc/cpuinfo", "/proc/diskstats", "/proc/meminfo", "/proc/stat", "/proc/swaps", "/proc/uptime", "/proc/loadavg", "/proc/slabinfo", "/proc/sys/kernel/ns_last_pid"];

    private readonly Dictionary<int, Argument> _sources = [];
    private readonly ReportSteps _reports = new(tape, facts);
    private readonly InnerPaths _inner = new(config, facts);
    private readonly List<(Step Tree, string Destination, string Field)> _readOnlyAtEnd = [];

    /// <summary>
    /// Opens the sources of bind mounts before all other steps. Later, the process no longer has the rights of the
    /// host's root. Its mounts are then also separate from those of the host, so the propagations shared and slave
    /// would have no effect.
    /// </summary>
    public void OpenSources()
    {
        for (var i = 0; i < _inner.Mounts.Count; i++)
        {
            var (mount, field) = (_inner.Mounts[i], $"mounts[{i}]");
            var options = Check(mount, field);
            if (!options.IsBind || options.IsRemount || _inner.Find(SourcePath(mount, field, facts)) is not null)
                continue;
            _sources[i] = options.MapsIdsRecursively is not null
                ? Argument.Named(facts.MappedTrees.GetValueOrDefault(i, -1), $"mapped-tree-{i}")
                : OpenSource(SourcePath(mount, field, facts), options, field);
        }
    }

    // Other programs may have replaced directories below the source by links. So the subdirectory is opened as if the
    // source were a root directory, and cannot be outside it.
    private Step OpenSource(string source, MountOptions options, string field)
    {
        if (options.Subdirectory is not { } subdirectory)
            return tape.Add(field + ".source", Syscall.open_tree, HereDirectory, source, OpenTree(options.IsRecursiveBind));
        var above = tape.Add(field + ".source", Syscall.openat, HereDirectory, source, Argument.Flags(PathOnly | OpenFlags.Directory), 0);
        return OpenSource(new RootDirectory(tape, above), subdirectory, options, field);
    }

    private Step OpenSource(RootDirectory above, string path, MountOptions options, string field)
    {
        var found = above.Open(field + ".source", path, PathOnly);
        return tape.Add(field + ".source", Syscall.open_tree, found, "", OpenTree(options.IsRecursiveBind, emptyPath: true));
    }

    /// <summary>
    /// Opens the source of a bind mount that is inside the container's own root. This must be done just before the
    /// mount, because earlier mounts may have changed the source.
    /// </summary>
    private Step OpenInner(RootDirectory root, int index, MountOptions options, string field)
    {
        var path = _inner.Find(SourcePath(_inner.Mounts[index], field, facts))!;
        if (options.Subdirectory is { } subdirectory)
        {
            root = new RootDirectory(tape, root.Open(field + ".source", path, PathOnly | OpenFlags.Directory));
            path = subdirectory;
        }
        var tree = OpenSource(root, path, options, field);
        if (options.MapsIdsRecursively is null)
            return tree;
        tape.Add(field + ".uidMappings", Syscall.dup3, tree, LaunchDescriptors.MappedTreeInChild, CloseOnExec);
        _reports.Ask(ChildReports.MappingWanted, field + ".uidMappings", index);
        return tree;
    }

    /// <summary>Makes all mounts in the order of config.json.</summary>
    public void Add(RootDirectory root)
    {
        for (var i = 0; i < _inner.Mounts.Count; i++)
        {
            var (mount, field) = (_inner.Mounts[i], $"mounts[{i}]");
            var options = MountOptions.Parse(mount, field);
            if (options.IsRemount)
                Remount(root, mount, options, field);
            else if (options.IsBind)
                Bind(root, i, options, field);
            else if (mount.Type is "cgroup" or "cgroup2")
                new CgroupMountSteps(tape, facts).Add(root, mount, options, field);
            else
                MoveTo(root, Fresh(root, mount, options, field), mount, true, field);
        }
    }

    /// <summary>
    /// Makes file systems read-only at the end. They had to be writable until now, because directories and devices for
    /// other mounts were created in them.
    /// </summary>
    public void MakeReadOnly()
    {
        foreach (var (tree, _, field) in _readOnlyAtEnd)
            SetAttributes(tape, tree, new AttributeChange(MountAttributeFlags.ReadOnly, 0), EmptyPath, field);
    }

    /// <summary>Returns the path of a bind mount's source on the host.</summary>
    public static string SourcePath(MountConfig mount, string field, LaunchFacts facts) =>
        Path.GetFullPath(mount.Source is { Length: > 0 } source ? source
            : throw new RuntimeConfigException(field + ".source", "is missing; expected a path of the host"),
            facts.Bundle);

    private MountOptions Check(MountConfig mount, string field)
    {
        if (mount.Destination.Length == 0)
            throw new RuntimeConfigException(field + ".destination",
                "is missing; expected an absolute path in the container");
        CheckProc(mount, field);
        var options = MountOptions.Parse(mount, field);
        if (!options.IsBind && !options.IsRemount && string.IsNullOrEmpty(mount.Type))
            throw new RuntimeConfigException(field + ".type",
                "is missing; expected the name of a file system, or bind");
        if (options.CopiesUp && (mount.Type != "tmpfs" || namespaces.Has(NamespaceKinds.User)))
            throw new RuntimeConfigException(field + ".options",
                "tmpcopyup works only for a tmpfs and without a user namespace; leave it out");
        if (options.Subdirectory is not null && !options.IsBind)
            throw new RuntimeConfigException(field + ".options",
                "X-mount.subdir works only with bind or rbind; leave it out");
        CheckMaps(mount, options, field);
        return options;
    }

    private void CheckMaps(MountConfig mount, MountOptions options, string field)
    {
        var own = mount.UidMappings.Count > 0 || mount.GidMappings.Count > 0;
        if (own && (mount.UidMappings.Count == 0 || mount.GidMappings.Count == 0))
            throw new RuntimeConfigException(field + (mount.UidMappings.Count == 0 ? ".uidMappings" : ".gidMappings"),
                "is missing; write both uidMappings and gidMappings, or neither");
        if (options.MapsIdsRecursively is null)
            return;
        if (!options.IsBind)
            throw new RuntimeConfigException(field + ".options",
                "idmap and uidMappings work only for bind mounts; add the option bind or rbind, or leave them out");
        if (!own && !namespaces.Has(NamespaceKinds.User))
            throw new RuntimeConfigException(field + ".uidMappings",
                "is missing, and there is no user namespace from which to take the mapping; add uidMappings and "
                + "gidMappings");
    }

    private static void CheckProc(MountConfig mount, string field)
    {
        var destination = "/" + Path.GetFullPath("/" + mount.Destination).Trim('/');
        var isProc = destination == "/proc" && mount.Type != "proc" && mount.Source != "/proc";
        if (isProc || (destination.StartsWith("/proc/", StringComparison.Ordinal) && !s_allowedInProc.Contains(destination)))
            throw new RuntimeConfigException(field + ".destination",
                $"\"{destination}\" would hide files of the kernel; choose a path outside of /proc");
    }

    private void Bind(RootDirectory root, int index, MountOptions options, string field)
    {
        var mount = _inner.Mounts[index];
        var source = Path.Join(SourcePath(mount, field, facts), options.Subdirectory);
        var kind = _inner.KindOf(source, index)
            ?? throw new RuntimeConfigException(field + ".source", $"\"{source}\" does not exist");
        var tree = _sources.TryGetValue(index, out var opened) ? opened : OpenInner(root, index, options, field);
        SetAttributes(tape, tree, options, field);
        MoveTo(root, tree, mount, kind == FileKind.Directory, field);
    }

    private Step Fresh(RootDirectory root, MountConfig mount, MountOptions options, string field)
    {
        var isFilled = mount.Type == "tmpfs" || mount.Destination.TrimEnd('/') == "/dev";
        var tree = Fresh(tape, WithLabel(mount), options, field, isFilled ? MountAttributeFlags.ReadOnly : 0);
        if (isFilled && options.Change.With(options.RecursiveChange).Set.HasFlag(MountAttributeFlags.ReadOnly))
            _readOnlyAtEnd.Add((tree, mount.Destination, field + ".options"));
        if (options.CopiesUp)
            AskAboutHidden(ChildReports.CopyWanted, root, tree, mount, field);
        else if (mount.Type == "tmpfs" && !options.Data.Any(d => d.Key == "mode"))
            AskAboutHidden(ChildReports.ModeWanted, root, tree, mount, field);
        if (options.AsksForPropagation)
            SetPropagation(tape, tree, options, field);
        return tree;
    }

    /// <summary>Makes a new file system that is not mounted at a path yet.</summary>
    public static Step Fresh(Tape tape, MountConfig mount, MountOptions options, string field, MountAttributeFlags later = 0)
    {
        var context = tape.Add(field + ".type", Syscall.fsopen, mount.Type!, CloseOnExec1);
        if (!string.IsNullOrEmpty(mount.Source))
            tape.Add(field + ".source", Syscall.fsconfig, context, SetString, "source", mount.Source, 0);
        Configure(tape, context, options, field);
        tape.Add(field, Syscall.fsconfig, context, Create, Argument.Null, Argument.Null, 0);
        var set = options.Change.With(options.RecursiveChange).Set & ~later;
        return tape.Add(field, Syscall.fsmount, context, CloseOnExec1, Argument.Named((long)set, set));
    }

    private static void Configure(Tape tape, Step context, MountOptions options, string field)
    {
        foreach (var (key, value) in options.Data)
            tape.Add(field + ".options", Syscall.fsconfig, context, value is null ? SetFlag : SetString, key, value ?? Argument.Null, 0);
    }

    // A new file system will hide a directory of the container. Asks the parent to copy the directory's files or
    // permissions to it. The parent finds both directories by fixed descriptor numbers.
    private void AskAboutHidden(long report, RootDirectory root, Step tree, MountConfig mount, string field)
    {
        var access = report == ChildReports.ModeWanted ? PathOnly : OpenFlags.ReadOnly;
        var hidden = root.Open(field + ".destination", mount.Destination, access | OpenFlags.Directory);
        tape.Add(field + ".options", Syscall.dup3, hidden, LaunchDescriptors.CopySourceInChild, CloseOnExec);
        tape.Add(field + ".options", Syscall.dup3, tree, LaunchDescriptors.CopyTargetInChild, CloseOnExec);
        _reports.Ask(report, field + ".options");
        hidden.OnError(tape.End, Errno.ENOENT);
    }

    private void Remount(RootDirectory root, MountConfig mount, MountOptions options, string field)
    {
        var place = root.Open(field + ".destination", mount.Destination, PathOnly);
        if (!options.IsBind)
        {
            var context = tape.Add(field, Syscall.fspick, place, "", Argument.Named(1 | 8, "CLOEXEC|EMPTY_PATH"));
            Configure(tape, context, options, field);
            tape.Add(field + ".options", Syscall.fsconfig, context, Reconfigure, Argument.Null, Argument.Null, 0);
        }
        SetAttributes(tape, place, options.Change, EmptyPath, field);
        SetAttributes(tape, place, options.RecursiveChange, EmptyPathRecursive, field);
        if (options.Change.Clear.HasFlag(MountAttributeFlags.ReadOnly))
            _readOnlyAtEnd.RemoveAll(m => m.Destination == mount.Destination);
        if (options.AsksForPropagation)
            SetPropagation(tape, place, options, field);
    }

    private MountConfig WithLabel(MountConfig mount)
    {
        if (config.Linux.MountLabel is not { Length: > 0 } label || mount.Type is "proc" or "sysfs")
            return mount;
        LabelSteps.CheckSelinux("linux.mountLabel", label, facts);
        return mount with { Options = [.. mount.Options, "context=" + label] };
    }

    public static void SetAttributes(Tape tape, Argument tree, MountOptions options, string field)
    {
        SetPropagation(tape, tree, options, field);
        SetAttributes(tape, tree, options.Change, EmptyPath, field);
        SetAttributes(tape, tree, options.RecursiveChange, EmptyPathRecursive, field);
    }

    private static void SetPropagation(Tape tape, Argument tree, MountOptions options, string field) =>
        tape.Add(field + ".options", Syscall.mount_setattr, tree, "", options.Propagation.HasFlag(MountFlags.Recursive) ? EmptyPathRecursive : EmptyPath,
            MountAttributes(new MountAttributes(0, 0, options.Propagation & ~MountFlags.Recursive)), MountAttributesSize);

    private static void SetAttributes(Tape tape, Argument tree, AttributeChange change, Argument which, string field)
    {
        if (!change.IsNone)
            tape.Add(field + ".options", Syscall.mount_setattr, tree, "", which, MountAttributes(new MountAttributes(change.Set, change.Clear, 0)), MountAttributesSize);
    }

    private static void MoveTo(RootDirectory root, Argument tree, MountConfig mount, bool isDirectory, string field) =>
        root.Attach(tree, mount.Destination, isDirectory, field, onLinks: mount.Type is not ("proc" or "sysfs"));
}
