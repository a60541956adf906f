using System.Runtime.InteropServices;
using System.Text;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;

namespace Orchestrator.Linux.Confining;

/// <summary>Adds the steps to a tape by which an isolated process makes its root, and enters it.</summary>
internal sealed class IsolatedRoot(Tape tape)
{
    // The root is put together over this directory, because each machine has it, and nothing is shared from it.
    private const string Stage = "/sys", Field = "root", Hostname = "sandbox";
    private const int Here = FileSystem.CurrentDirectory, Detach = 2, AttributesSize = 32;
    private const uint UsualMask = 0x12, DirectoryMode = 0x1ED, FileMode = 0x124;
    private const ulong ReadOnly = 1, NoSetId = 2, NoDevices = 4;

    private static readonly SharedPath[] s_devices =
        [new SharedPath("/dev/null", "/dev/null"), new SharedPath("/dev/urandom", "/dev/urandom")];

    private readonly HashSet<string> _made = ["/"], _shared = [];

    /// <exception cref="LinuxException">A shared path does not exist.</exception>
    public void Enter(Isolation isolation)
    {
        tape.Add(Field, Syscall.umask, Argument.Octal(UsualMask));
        tape.Add(Field, Syscall.sethostname, Hostname, Hostname.Length);
        Mount("none", "/", "none", MountFlags.Recursive | MountFlags.Private);
        Mount("tmpfs", Stage, "tmpfs", MountFlags.NoSetId | MountFlags.NoDevices, "mode=755");
        foreach (var (path, text) in isolation.Files)
            MakeFile(path, Encoding.UTF8.GetBytes(text));
        foreach (var (path, target) in isolation.Links)
            MakeLink(path, target);
        foreach (var path in s_devices.Concat(isolation.Paths))
            Share(path);
        MakeDirectory("/proc");
        Mount("proc", Stage + "/proc", "proc", MountFlags.ReadOnly | MountFlags.NoSetId, "subset=pid");
        tape.Add(Field, Syscall.chdir, Stage);
        tape.Add(Field, Syscall.pivot_root, ".", ".");
        tape.Add(Field, Syscall.umount2, ".", Detach);
        Restrict("/", ReadOnly);
    }

    private void Share(SharedPath path)
    {
        var kind = FileSystem.Status(FileSystem.RealPath(path.Source))?.Kind;
        if (!IsShared(path.Target) && kind == FileKind.Directory)
            MakeDirectory(path.Target);
        else if (!IsShared(path.Target))
            MakeFile(path.Target, []);
        _shared.Add(path.Target);
        Mount(path.Source, Stage + path.Target, "none", MountFlags.Bind);
        Restrict(
            Stage + path.Target,
            NoSetId | (path.IsWritable ? 0 : ReadOnly) | (s_devices.Contains(path) ? 0 : NoDevices));
    }

    private bool IsShared(string? path) =>
        path is not null && (_shared.Contains(path) || IsShared(Path.GetDirectoryName(path)));

    private void MakeDirectory(string path)
    {
        if (!_made.Add(path))
            return;
        MakeDirectory(Path.GetDirectoryName(path)!);
        tape.Add(Field, Syscall.mkdirat, Here, Stage + path, Argument.Octal(DirectoryMode));
    }

    private void MakeFile(string path, byte[] content)
    {
        const OpenFlags flags = OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.Exclusive;
        MakeDirectory(Path.GetDirectoryName(path)!);
        var file = tape.Add(Field, Syscall.openat, Here, Stage + path, Argument.Flags(flags), Argument.Octal(FileMode));
        if (content.Length > 0)
            tape.Add(Field, Syscall.write, file, Argument.Of(content, $"the content of {path}"), content.Length);
        tape.Add(Field, Syscall.close, file);
    }

    private void MakeLink(string path, string target)
    {
        MakeDirectory(Path.GetDirectoryName(path)!);
        tape.Add(Field, Syscall.symlinkat, target, Here, Stage + path);
    }

    private void Mount(string source, string target, string type, MountFlags flags, string data = "") =>
        tape.Add(Field, Syscall.mount, source, target, type, Argument.Named((long)flags, flags), data);

    private void Restrict(string target, ulong attributes)
    {
        var bytes = MemoryMarshal.AsBytes<ulong>([attributes, 0, 0, 0]).ToArray();
        tape.Add(Field, Syscall.mount_setattr, Here, target, 0, Argument.Of(bytes, $"{attributes}"), AttributesSize);
    }
}
