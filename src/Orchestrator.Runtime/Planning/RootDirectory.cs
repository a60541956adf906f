using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Plans the system calls that open and make paths below the container's root. The image may contain any symbolic link,
/// so no call may follow a link out of the root.
/// </summary>
internal sealed class RootDirectory(Tape tape, Step root)
{
    public Step Descriptor { get; } = root;

    public Step Open(string field, string path, OpenFlags flags, uint mode = 0, bool throughLinks = true)
    {
        var how = InRoot(flags, mode, throughLinks ? 0 : ResolveFlags.NoSymlinks);
        var open = tape.Add(field, Syscall.openat2, Descriptor, Relative(path), how, OpenHowSize);
        // A rename or a mount anywhere on the machine makes the kernel give up at "..", so the call is repeated.
        return open.OnError(open.Index, Errno.EAGAIN);
    }

    /// <summary>
    /// Attaches a new mount to its path in the container. If <paramref name="onLinks"/> is false, the path must not
    /// contain symbolic links.
    /// </summary>
    public void Attach(Argument tree, string path, bool isDirectory, string field, bool onLinks = true)
    {
        var place = OpenOrMake(field + ".destination", path, isDirectory, onLinks);
        tape.Add(field + ".destination", Syscall.move_mount, tree, "", place, "", MoveByDescriptors);
    }

    /// <summary>
    /// Opens the path where a file system will be mounted. If the path does not exist, it is made with its parents.
    /// </summary>
    public Step OpenOrMake(string field, string path, bool isDirectory, bool throughLinks = true)
    {
        // Remove ".." from the path before it is opened, so that it remains in the root.
        var names = Path.GetFullPath("/" + path).Split('/', StringSplitOptions.RemoveEmptyEntries);
        path = string.Join('/', names);
        var flags = PathOnly | (isDirectory ? OpenFlags.Directory : 0);
        var first = Open(field, path, flags, 0, throughLinks);
        if (names.Length == 0)
            return first;
        first.OnError(tape.End, Errno.ENOENT);
        MakeDirectories(field, isDirectory ? names : names[..^1]);
        if (isDirectory)
            Open(field, path, flags, 0, throughLinks).ResultOf = first;
        else
            MakeFile(field, path, names, first);
        first.Next = tape.End;
        return first;
    }

    // Makes the missing directories of a path. Links in the image cannot lead out of the root: mkdirat never follows a
    // link at the end of the path, and each parent is opened inside the root.
    private void MakeDirectories(string field, string[] names)
    {
        for (var i = 0; i < names.Length; i++)
            tape.Add(field, Syscall.mkdirat, OpenParent(field, names[..i]), names[i], Argument.Octal(0x1ED)).Tolerate(Errno.EEXIST);
    }

    // Creates the file over which a file will be mounted. In some images, this path is a link to a missing file, as
    // with resolv.conf. The missing file is then created. If that fails, the mount covers the link itself.
    private void MakeFile(string field, string path, string[] names, Step place)
    {
        var made = Open(field, path, OpenFlags.Create, mode: 0x1A4);
        made.ResultOf = place;
        made.OnError(tape.End, Errno.ENOENT);
        tape.Add(field, Syscall.openat, OpenParent(field, names[..^1]), names[^1], Argument.Flags(PathOnly | OpenFlags.NoFollow), 0).ResultOf = place;
        made.Next = tape.End;
    }

    private Step OpenParent(string field, string[] names) =>
        names.Length == 0 ? Descriptor : Open(field, string.Join('/', names), PathOnly | OpenFlags.Directory);

    private static string Relative(string path) => path.Trim('/') is { Length: > 0 } relative ? relative : ".";
}
