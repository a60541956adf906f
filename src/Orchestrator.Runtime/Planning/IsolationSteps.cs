using System.Globalization;
using Orchestrator.Keeping;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>Adds the system calls of an isolated container that need the host's root. They come before the process
/// enters its user namespace.</summary>
internal static class IsolationSteps
{
    public const string Field = $"annotations[{IsolationMarks.FirstId}]";

    private const int SetSecureBits = 28, NoSetUidFixup = 4, FilesOfStart = 1024;

    private static readonly Argument s_unchanged = Argument.Named(uint.MaxValue, "-1");

    public static uint? FirstIdOf(RuntimeConfig config)
    {
        if (!config.Annotations.TryGetValue(IsolationMarks.FirstId, out var text))
            return null;
        return uint.TryParse(text, CultureInfo.InvariantCulture, out var id) && id > 0 ? id
            : throw new RuntimeConfigException(Field, $"\"{text}\" is no id; expected a number above 0");
    }

    public static void Add(Tape tape, RuntimeConfig config, LaunchFacts facts, int terminal = -1)
    {
        if (FirstIdOf(config) is not { } id)
            return;
        int[] streams = [facts.Descriptors.Input, facts.Descriptors.Output, facts.Descriptors.Errors, terminal];
        foreach (var stream in streams.Where(stream => stream >= 0))
            tape.Add(Field, Syscall.fchown, stream, id, id);
        if (facts.MappedRoot is { } root)
            Mount(tape, root, id);
        RaiseLimits(tape, config.Process!.Rlimits);
    }

    /// <summary>Shows the mounts of a sandbox at the paths that its program knows, for copies of files.</summary>
    public static void RepeatMounts(Tape tape, RootDirectory root, LaunchFacts facts)
    {
        if (facts.SandboxMounts.Count == 0)
            return;
        var files = new RootDirectory(tape, root.Open("root.path", IsolationMarks.SandboxRoot, PathOnly));
        foreach (var (source, target, isDirectory) in facts.SandboxMounts)
        {
            var field = $"the mount on {target}";
            var found = root.Open(field, source, PathOnly);
            var tree = tape.Add(field, Syscall.open_tree, found, "", OpenTree(recursive: true, emptyPath: true));
            files.Attach(tree, target, isDirectory, field);
        }
    }

    // Only the host's root can read the marks of deleted directories in layers, so it must mount the overlay.
    private static void Mount(Tape tape, MappedRoot root, uint id)
    {
        tape.Add(Field, Syscall.unshare, Argument.Named((long)NamespaceKinds.Mount, "CLONE_NEWNS"));
        RootSteps.Separate(tape);
        // Older kernels take only attached mounts as layers. The overlay hides them afterwards.
        foreach (var tree in root.Trees)
        {
            var separate = MountAttributes(new MountAttributes(0, 0, MountFlags.Private));
            tape.Add(Field, Syscall.mount_setattr, tree, "", EmptyPath, separate, MountAttributesSize);
            tape.Add(Field, Syscall.move_mount, tree, "", HereDirectory, root.Path, Argument.Named(4, "F_EMPTY_PATH"));
        }
        // An overlay writes with the ids of the process that has mounted it. Without mapped ones, it is read-only.
        tape.Add(Field, Syscall.prctl, Argument.Named(SetSecureBits, "PR_SET_SECUREBITS"), NoSetUidFixup, 0, 0, 0);
        ActAs(tape, id);
        RootSteps.MountOverlay(tape, root.Path, root.Overlay, Field);
        ActAs(tape, 0);
        tape.Add(Field, Syscall.prctl, Argument.Named(SetSecureBits, "PR_SET_SECUREBITS"), 0, 0, 0, 0);
    }

    private static void ActAs(Tape tape, uint id)
    {
        tape.Add(Field, Syscall.setresgid, s_unchanged, id, s_unchanged);
        tape.Add(Field, Syscall.setresuid, s_unchanged, id, s_unchanged);
    }

    // In a user namespace, a process can only lower its hard limits.
    private static void RaiseLimits(Tape tape, IReadOnlyList<RlimitConfig> limits)
    {
        foreach (var limit in limits.Where(limit => limit.Type != "RLIMIT_NOFILE" || limit.Hard >= FilesOfStart))
            if (CredentialSteps.LimitNumber(limit.Type) is { } number)
                tape.Add("process.rlimits", Syscall.prlimit64, 0, Argument.Named(number, limit.Type),
                    Longs(limit.Hard, limit.Hard), Argument.Null);
    }
}
