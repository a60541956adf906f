using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;

namespace Orchestrator.Linux.Confining;

/// <summary>Makes namespaces that exist without a process, because they are mounted on a new file. A child makes them,
/// because a process with threads cannot change its user namespace.</summary>
public static class NamespaceFiles
{
    private const long NamespaceFileSystem = 0x6E736673;

    public static bool IsMounted(string path) =>
        File.Exists(path) && FileSystem.Space(path).MagicType == NamespaceFileSystem;

    public static void CreateUsers(string path, IdRange ids)
    {
        var tape = new Tape();
        tape.Add("make a user namespace", Syscall.unshare, (int)NamespaceKinds.User);
        WithChild(tape, process =>
        {
            FileSystem.WriteText($"{process}/uid_map", $"0 {ids.First} {IdRange.Size}\n");
            FileSystem.WriteText($"{process}/gid_map", $"0 {ids.First} {IdRange.Size}\n");
            Keep($"{process}/ns/user", path);
        });
    }

    /// <summary>Makes a network namespace in which the capabilities of a user namespace count.</summary>
    public static void CreateNetwork(string path, string userNamespace)
    {
        using var users = FileSystem.Open(userNamespace, OpenFlags.ReadOnly);
        var tape = new Tape();
        // The child has this process' memory, so no container in the user namespace may trace it.
        tape.Add("forbid tracing", Syscall.prctl, Argument.Named(4, "PR_SET_DUMPABLE"), 0, 0, 0, 0);
        tape.Add("enter a user namespace", Syscall.setns, users.Number(), (int)NamespaceKinds.User);
        tape.Add("make a network namespace", Syscall.unshare, (int)NamespaceKinds.Network);
        WithChild(tape, process => Keep($"{process}/ns/net", path));
    }

    /// <summary>Mounts an existing namespace on a new file.</summary>
    public static void Keep(string source, string path)
    {
        File.WriteAllBytes(path, []);
        Mounts.Bind(source, path);
    }

    public static void Delete(string path) => Namespaces.DeleteNetwork(path);

    private static void WithChild(Tape tape, Action<string> use)
    {
        using var reports = FileDescriptors.CreatePipe();
        using var waiting = FileDescriptors.CreatePipe();
        // The child closes all other descriptors, so that it holds no lock and ends with this process.
        tape.Add("wait", Syscall.dup3, waiting.Reader.Number(), 0, 0);
        tape.Add("report", Syscall.write, reports.Writer.Number(), ".", 1);
        tape.Add("wait", Syscall.close_range, 1, uint.MaxValue, 0);
        tape.Add("wait", Syscall.read, 0, Argument.Of(new byte[1], "{1 byte}"), 1);
        using var child = Launcher.Launch(tape, reports.Writer.Number(), new CloneOptions());
        try
        {
            reports.Writer.Dispose();
            if (Launcher.ReadFailure(reports.Reader.Number()) is { } failure)
                throw new LinuxException(failure.Errno, tape.Steps[failure.StepIndex].Field);
            use($"/proc/{child.Pid}");
        }
        finally
        {
            Processes.Signal(child.PidFd, Signals.Kill);
            Processes.Reap(child.PidFd);
        }
    }
}
