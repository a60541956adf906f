using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Adds the system calls that mount and open the container's root, and finally make it the root directory of the
/// process.
/// </summary>
internal static class RootSteps
{
    // The kernel reads at most one page of mount options.
    private const int OptionsMax = 4095;

    // The kernel allows at most this many layers in an overlay.
    private const int LayersMax = 500;

    /// <summary>
    /// Makes all mounts slaves of the host's mounts, so that the container's mounts do not appear on the host.
    /// </summary>
    public static void Separate(Tape tape) =>
        tape.Add("linux.rootfsPropagation", Syscall.mount, Argument.Null, "/", Argument.Null, Argument.Named((long)(MountFlags.Slave | MountFlags.Recursive), "Slave, Recursive"), Argument.Null);

    /// <summary>Mounts the container's root in the new mount namespace, because pivot_root requires a mount.</summary>
    public static RootDirectory Mount(Tape tape, RuntimeConfig config, LaunchFacts facts)
    {
        var path = RootPath(config, facts);
        if (facts.MappedRoot is null && config.Annotations.TryGetValue(RuntimeAnnotations.Overlay, out var overlay))
            MountOverlay(tape, path, OverlayConfig.Parse(overlay), $"annotations[{RuntimeAnnotations.Overlay}]");
        else
            tape.Add("root.path", Syscall.mount, path, path, Argument.Null, Argument.Named((long)(MountFlags.Bind | MountFlags.Recursive), "Bind, Recursive"), Argument.Null);
        var root = Open(tape, path);
        if (Propagation(config) is { } flags && !IsAfterPivot(flags))
            SetPropagation(tape, root.Descriptor, flags);
        return root;
    }

    /// <summary>Opens the container's root as a directory, for a container without its own mount namespace.</summary>
    public static RootDirectory Open(Tape tape, string path) =>
        new(tape, tape.Add("root.path", Syscall.openat, HereDirectory, path, Argument.Flags(PathOnly | OpenFlags.Directory), 0));

    /// <summary>
    /// Sets the propagation "shared" or "unbindable" only after pivot_root. The kernel refuses pivot_root with a shared
    /// root. In an unbindable root, the runtime could not make single paths read-only.
    /// </summary>
    public static void SharePivoted(Tape tape, RuntimeConfig config, RootDirectory root)
    {
        if (Propagation(config) is { } flags && IsAfterPivot(flags))
            SetPropagation(tape, root.Descriptor, flags);
    }

    public static string RootPath(RuntimeConfig config, LaunchFacts facts) =>
        Path.GetFullPath(config.Root?.Path ?? throw new RuntimeConfigException("root",
            "is missing; expected an object with path"), facts.Bundle);

    public static void MakeReadOnly(Tape tape, RootDirectory root) =>
        tape.Add("root.readonly", Syscall.mount_setattr, root.Descriptor, "", EmptyPath,
            MountAttributes(new MountAttributes(MountAttributeFlags.ReadOnly, 0, 0)), MountAttributesSize);

    /// <summary>
    /// Replaces the root directory by pivot_root(".", "."), which mounts the old root over the new one. Then unmounts
    /// the old root.
    /// </summary>
    public static void Pivot(Tape tape, RootDirectory root)
    {
        tape.Add("root.path", Syscall.fchdir, root.Descriptor);
        tape.Add("root.path", Syscall.pivot_root, ".", ".");
        tape.Add("root.path", Syscall.umount2, ".", Argument.Named(2, "MNT_DETACH"));
        tape.Add("root.path", Syscall.chdir, "/");
    }

    /// <summary>
    /// Mounts the new root over the old one, for systems on which pivot_root fails. The old root still exists below it.
    /// A container without the right to mount cannot reach it.
    /// </summary>
    public static void MoveOver(Tape tape, RootDirectory root)
    {
        tape.Add("root.path", Syscall.fchdir, root.Descriptor);
        tape.Add("root.path", Syscall.mount, ".", "/", Argument.Null, Argument.Named((long)MountFlags.Move, "Move"), Argument.Null);
        tape.Add("root.path", Syscall.chroot, ".");
        tape.Add("root.path", Syscall.chdir, "/");
    }

    public static void ChangeRoot(Tape tape, RootDirectory root)
    {
        tape.Add("root.path", Syscall.fchdir, root.Descriptor);
        tape.Add("root.path", Syscall.chroot, ".");
    }

    private static MountFlags? Propagation(RuntimeConfig config) => config.Linux.RootfsPropagation is not { Length: > 0 } word ? null
        : MountOptions.FindPropagation(word) ?? throw new RuntimeConfigException("linux.rootfsPropagation",
            $"\"{word}\" is unknown; expected shared, slave, private or unbindable, or one of these with an r in "
            + "front, such as rprivate, which includes all mounts below");

    private static bool IsAfterPivot(MountFlags flags) => (flags & (MountFlags.Shared | MountFlags.Unbindable)) != 0;

    private static void SetPropagation(Tape tape, Step root, MountFlags flags) =>
        tape.Add("linux.rootfsPropagation", Syscall.mount_setattr, root, "", flags.HasFlag(MountFlags.Recursive) ? EmptyPathRecursive : EmptyPath,
            MountAttributes(new MountAttributes(0, 0, flags & ~MountFlags.Recursive)), MountAttributesSize);

    public static void MountOverlay(Tape tape, string path, OverlayConfig overlay, string field)
    {
        if (overlay.Lower.Count == 0)
            throw new RuntimeConfigException(field + ".lower",
                "is empty; expected the directories of the layers, the topmost first");
        // The options for an overlay may have only one page. So the layers are named relative to their common parent
        // directory, because shorter names leave room for more layers.
        var start = SharedParent(overlay.Lower);
        var lower = string.Join(':', overlay.Lower.Select(l => Escape(l[(start.Length + 1)..])));
        var upper = overlay.Upper.Length == 0 ? ""
            : $",upperdir={Escape(overlay.Upper)},workdir={Escape(overlay.Work)}";
        var options = "lowerdir=" + lower + upper;
        if (options.Length > OptionsMax)
        {
            options = "lowerdir=" + OpenLayers(tape, overlay.Lower, field + ".lower") + upper;
            start = "/proc/self/fd";
        }
        tape.Add(field + ".lower", Syscall.chdir, start.Length == 0 ? "/" : start);
        tape.Add(field, Syscall.mount, "overlay", path, "overlay", 0, options);
    }

    // Opens all layers, and names them in the mount options by the numbers of their descriptors. The options must fit
    // into one page, and no shorter names work with every version of the kernel.
    private static string OpenLayers(Tape tape, IReadOnlyList<string> layers, string field)
    {
        if (layers.Count > LayersMax)
            throw new RuntimeConfigException(field, $"has {layers.Count} layers; at most {LayersMax} are supported");
        var numbers = Enumerable.Range(LaunchDescriptors.FirstLayerInChild, layers.Count);
        foreach (var (layer, number) in layers.Zip(numbers))
        {
            var flags = Argument.Flags(PathOnly | OpenFlags.Directory);
            var opened = tape.Add(field, Syscall.openat, HereDirectory, layer, flags, 0);
            tape.Add(field, Syscall.dup3, opened, number, CloseOnExec);
            tape.Add(field, Syscall.close, opened);
        }
        return string.Join(':', numbers);
    }

    public static string SharedParent(IReadOnlyList<string> paths)
    {
        var shared = Path.GetDirectoryName(paths[0])!;
        while (shared.Length > 1 && paths.Any(p => !p.StartsWith(shared + "/", StringComparison.Ordinal)))
            shared = Path.GetDirectoryName(shared)!;
        return shared.TrimEnd('/');
    }

    private static string Escape(string path) => path
        .Replace("\\", "\\\\", StringComparison.Ordinal).Replace(":", "\\:", StringComparison.Ordinal).Replace(",", "\\,", StringComparison.Ordinal);
}
