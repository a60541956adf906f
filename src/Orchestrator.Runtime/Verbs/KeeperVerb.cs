using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Keeping;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Linux.Tapes;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Keeping;

namespace Orchestrator.Runtime.Verbs;

/// <summary>
/// Starts a keeper, the process that supervises containers, unless one runs for this root directory. The keeper gets
/// its own session and cgroup. A .NET process cannot fork, so the keeper is a new process of this program. It reports
/// through a pipe when it is ready.
/// </summary>
internal static class KeeperVerb
{
    /// <summary>
    /// Users do not need these options. This program passes them when it starts itself as the keeper. Image is the
    /// descriptor of the program file. Answer is a pipe to the process that started the keeper. The other three are
    /// used when a running keeper replaces its program: its state, its listening socket and its lock file.
    /// </summary>
    private const string Program = "--program", Image = "--image", Answer = "--answer", State = "--state", Listener = "--listener", LockFile = "--lock";

    private const int ImageInChild = KeeperSteps.Channel + 1;

    public static int Run(string root, string[] args)
    {
        var arguments = Arguments.Parse(args, [], ["--cgroup-parent", Program, Image, Answer, State, Listener, LockFile], 0);
        if (arguments.Value(Program) is null)
            return Detach(root, arguments.Value("--cgroup-parent") ?? "orchestrator");
        return arguments.Value(State) is null ? Begin(root, arguments) : Continue(root, arguments);
    }

    private static int Detach(string root, string cgroupParent)
    {
        Directory.CreateDirectory(root);
        var layout = CgroupLayout.Read();
        var group = new KeeperGroup(layout, cgroupParent).Group;
        group.Create();
        using var answer = LaunchPipes.Create();
        using var program = LaunchPipes.MoveUp(ProcessImage.OpenSealed());
        string[] arguments =
        [
            "orc-runtime", "--root", root, OwnVerbs.Keeper, "--cgroup-parent", cgroupParent, Program, ProcessImage.Path,
            Image, Text(ImageInChild), Answer, Text(KeeperSteps.Channel),
        ];
        var tape = KeeperSteps.Detach(layout, group.Path, answer.Writer.Number(), program.Number(), arguments);
        using var unified = layout.Unified is { } u ? FileSystem.Open(u.Directory(group.Path), OpenFlags.Path | OpenFlags.Directory) : null;
        using var child = Launcher.Launch(tape, answer.Writer.Number(), new CloneOptions(CgroupFd: unified?.Number() ?? -1));
        answer.Writer.Dispose();
        Span<byte> said = stackalloc byte[16];
        var count = FileDescriptors.Read(answer.Reader.Number(), said);
        if (count == 1)
            return 0;
        throw new RefusedException(Launcher.ParseFailure(said[..Math.Max(0, count)]) is { } failure
            ? FailureText.Describe(tape, failure, arguments)
            : $"the keeper ended with {Processes.Reap(child.PidFd).Code} before it was ready");
    }

    private static int Begin(string root, Arguments arguments)
    {
        var answer = new SafeFileHandle(KeeperSteps.Channel, true);
        FileDescriptors.SetCloseOnExec(KeeperSteps.Channel, true);
        // Another keeper is running already, so there is nothing to do.
        if (TakeLock(root) is not { } held)
            return Ready(answer);
        using var keeper = Create(root, arguments, held);
        Takeover.Run(keeper, root);
        keeper.Listen(MessageSocket.Listen(SocketPath(root), 0x180));
        Ready(answer);
        return Run(root, arguments, keeper);
    }

    private static int Continue(string root, Arguments arguments)
    {
        using var keeper = Create(root, arguments, OwnDescriptor(arguments, LockFile));
        keeper.Listen(OwnDescriptor(arguments, Listener));
        using (var state = OwnDescriptor(arguments, State))
            Handover.Continue(keeper, state);
        return Run(root, arguments, keeper);
    }

    private static Keeper Create(string root, Arguments arguments, SafeFileHandle held)
    {
        // Raise the limit on open files, because each container needs at least two descriptors.
        FileDescriptors.RaiseLimit();
        Environment.CurrentDirectory = "/";
        return new Keeper(new KeeperOptions(
            root, arguments.Value("--cgroup-parent")!, arguments.Value(Program)!,
                ProcessImage.Identity("/proc/self/exe"), LaunchPipes.MoveUp(OwnDescriptor(arguments, Image)), held));
    }

    private static int Run(string root, Arguments arguments, Keeper keeper)
    {
        keeper.Run();
        // Remove the socket before the lock file. As soon as the lock file is gone, another keeper may start and create
        // its own socket, which must not be removed.
        FileSystem.Remove(SocketPath(root));
        FileSystem.Remove(LockPath(root));
        new KeeperGroup(CgroupLayout.Read(), arguments.Value("--cgroup-parent")!).Leave();
        return 0;
    }

    /// <summary>Returns null if another keeper has locked the file.</summary>
    private static SafeFileHandle? TakeLock(string root)
    {
        while (true)
        {
            var file = FileSystem.Open(LockPath(root), OpenFlags.ReadWrite | OpenFlags.Create, 0x180);
            if (!FileSystem.TryLock(file))
            {
                file.Dispose();
                return null;
            }
            // Another keeper may have ended after the file was opened here, and removed it. The lock would then protect
            // nothing, so try again with a new file.
            if (FileSystem.Status(LockPath(root))?.Inode == FileSystem.Status(file).Inode)
                return file;
            file.Dispose();
        }
    }

    private static int Ready(SafeFileHandle answer)
    {
        using (answer)
            FileDescriptors.Write(answer.Number(), "."u8);
        return 0;
    }

    private static SafeFileHandle OwnDescriptor(Arguments arguments, string name)
    {
        var descriptor = int.Parse(arguments.Value(name)!, CultureInfo.InvariantCulture);
        FileDescriptors.SetCloseOnExec(descriptor, true);
        return new SafeFileHandle(descriptor, true);
    }

    private static string SocketPath(string root) => Path.Combine(root, KeeperProtocol.SocketName);

    private static string LockPath(string root) => Path.Combine(root, "keeper.lock");

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
