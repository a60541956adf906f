using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;

namespace Orchestrator.Linux.Confining;

/// <summary>Starts a process in its own session, as a user without privileges who can gain none.</summary>
public static class ConfinedStart
{
    private const int FirstFree = 3, FilesMost = 1 << 20, Niceness = 5;
    private const int FileLimit = 7, CoreLimit = 4, SetMask = 2, NoNewPrivileges = 38, CloseRangeOnExec = 4;
    private const int EmptyPath = 0x1000, CpuLimit = 0, SizeLimit = 1, ParentDeathSignal = 1;
    private const int KeepCapabilities = 8, BindLowPorts = 10, Ambient = 47, AmbientRaise = 2;
    private const uint CapabilityVersion = 0x20080522;
    private const string OomScore = "500";

    /// <exception cref="LinuxException">The process cannot be started.</exception>
    public static ChildProcess Run(ConfinedCommand command)
    {
        using var image =
            command.IsOpenedFirst ? FileSystem.Open(command.Program, OpenFlags.ReadOnly | OpenFlags.CloseOnExec) : null;
        using var unified = command.Cgroup is ({ Unified: { } hierarchy }, var path)
            ? FileSystem.Open(hierarchy.Directory(path), OpenFlags.Path | OpenFlags.Directory) : null;
        using var failure = FileDescriptors.CreatePipe();
        using var lifeline = command.Isolation is null ? null : FileDescriptors.CreatePipe();
        // All descriptors are copied to high numbers first, so that none is overwritten while they get their places.
        using var errors = Up(failure.Writer);
        using var program = image is null ? null : Up(image);
        var copies = command.Descriptors.ToDictionary(each => each.Key, each => Up(each.Value));
        var tape = Steps(command, copies, program, lifeline);
        var namespaces = command.Isolation?.Namespaces ?? NamespaceKinds.None;
        var child = Launch(tape, errors.Number(), new CloneOptions(namespaces, unified?.Number() ?? -1));
        foreach (var copy in copies.Values.Append(failure.Writer).Append(errors))
            copy.Dispose();
        if (Launcher.ReadFailure(failure.Reader.Number()) is not { } failed)
            return child;
        using (child)
            Processes.Reap(child.PidFd);
        // The text of the last step has the variables, which may be secret.
        var step = tape.Steps[Math.Max(0, failed.StepIndex)];
        throw new LinuxException(failed.Errno, step == tape.Steps[^1] ? $"run {command.Program}" : step.ToString());
    }

    // The default seccomp filter of Docker knows no clone3, and a server may run in such a container.
    private static ChildProcess Launch(Tape tape, int errors, CloneOptions options)
    {
        try
        {
            return Launcher.Launch(tape, errors, options);
        }
        catch (LinuxException e) when (e.Errno == Errno.ENOSYS && options.CgroupFd < 0)
        {
            var pid = Launcher.Launch(tape, errors, options with { Plain = true }).Pid;
            return new ChildProcess(pid, Processes.OpenPidFd(pid));
        }
    }

    private static SafeFileHandle Up(SafeHandle handle) =>
        FileDescriptors.MoveUp(new SafeFileHandle(FileDescriptors.Copy(handle.Number(), closeOnExec: true), true), 100);

    private static Tape Steps(
        ConfinedCommand command, Dictionary<int, SafeFileHandle> copies, SafeFileHandle? program, Pipe? lifeline)
    {
        var (tape, free) = (new Tape(), Math.Max(FirstFree, copies.Keys.DefaultIfEmpty().Max() + 1));
        tape.Add("", Syscall.setsid);
        SetShare(tape, command);
        tape.Add("", Syscall.dup3, Open(tape, "/dev/null", OpenFlags.ReadWrite), 0, 0);
        foreach (var (place, copy) in copies)
            tape.Add("", Syscall.dup3, copy.Number(), place, 0);
        // .NET closes its own descriptors at an exec, so a server also works on a kernel that lacks this call.
        tape.Add("", Syscall.close_range, free, uint.MaxValue, CloseRangeOnExec).Tolerate(Errno.ENOSYS, Errno.EINVAL);
        // Even root may lack the right to raise the limit on open files. The process then keeps that of the caller.
        tape.Add("", Syscall.prlimit64, 0, FileLimit, Limit(FilesMost), Argument.Null).Tolerate(Errno.EPERM);
        // A core dump would write private keys to a file.
        tape.Add("", Syscall.prlimit64, 0, CoreLimit, Limit(0), Argument.Null);
        if (command.Isolation is { } isolation)
            Isolate(tape, isolation);
        if (Environment.IsPrivilegedProcess)
            ChangeUser(tape, command);
        if (lifeline is not null)
            DieWithParent(tape, lifeline);
        tape.Add("user", Syscall.prctl, NoNewPrivileges, 1, 0, 0, 0);
        tape.Add("user", Syscall.chdir, command.Directory);
        tape.Add("", Syscall.rt_sigprocmask, SetMask, Argument.Of(new byte[8], "none"), Argument.Null, 8);
        var (arguments, variables) = (Argument.Of(command.Arguments), Argument.Of(command.Variables));
        if (program is null)
            tape.Add("program", Syscall.execve, command.Program, arguments, variables);
        else
            tape.Add("program", Syscall.execveat, program.Number(), "", arguments, variables, EmptyPath);
        return tape;
    }

    private static void Isolate(Tape tape, Isolation isolation)
    {
        new IsolatedRoot(tape).Enter(isolation);
        if (isolation.FileBytesMost is { } bytes)
            tape.Add("", Syscall.prlimit64, 0, SizeLimit, Limit((ulong)bytes), Argument.Null);
        if (isolation.CpuSecondsMost is { } seconds)
            tape.Add("", Syscall.prlimit64, 0, CpuLimit, Limit((ulong)seconds), Argument.Null);
    }

    // A change of the user would clear the signal. If the parent has died before, the pipe has no reader left.
    private static void DieWithParent(Tape tape, Pipe lifeline)
    {
        tape.Add("", Syscall.prctl, ParentDeathSignal, Signals.Kill, 0, 0, 0);
        tape.Add("", Syscall.close, lifeline.Reader.Number());
        tape.Add("", Syscall.write, lifeline.Writer.Number(), "0", 1);
    }

    private static void SetShare(Tape tape, ConfinedCommand command)
    {
        if (command.Cgroup is var (layout, path))
            foreach (var hierarchy in layout.V1)
                tape.Add("cgroup", Syscall.write, Open(tape, hierarchy.Directory(path) + "/tasks"), "0", 1);
        if (!command.GivesWay)
            return;
        // The caller may have a lower priority already.
        tape.Add("", Syscall.setpriority, 0, 0, Niceness).Tolerate(Errno.EACCES);
        tape.Add("", Syscall.write, Open(tape, "/proc/self/oom_score_adj"), OomScore, OomScore.Length)
            .Tolerate(Errno.EACCES);
    }

    private static Step Open(Tape tape, string path, OpenFlags access = OpenFlags.WriteOnly) => tape.Add(
        "", Syscall.openat, FileSystem.CurrentDirectory, path, Argument.Flags(access | OpenFlags.CloseOnExec), 0);

    // Changes the user of the process, and with it removes all capabilities. Only a process that opens ports below 1024
    // keeps the one that it needs.
    private static void ChangeUser(Tape tape, ConfinedCommand command)
    {
        tape.Add("user", Syscall.prctl, KeepCapabilities, command.OpensPorts ? 1 : 0, 0, 0, 0);
        tape.Add("user", Syscall.setgroups, 0, Argument.Null);
        tape.Add("user", Syscall.setresgid, command.User, command.User, command.User);
        tape.Add("user", Syscall.setresuid, command.User, command.User, command.User);
        if (command.OpensPorts)
        {
            const uint only = 1u << BindLowPorts;
            tape.Add("user", Syscall.capset, Words(CapabilityVersion, 0), Words(only, only, only, 0, 0, 0));
            tape.Add("user", Syscall.prctl, Ambient, AmbientRaise, BindLowPorts, 0, 0);
        }
    }

    private static Argument.Block Words(params uint[] words) =>
        Argument.Of(MemoryMarshal.AsBytes(words.AsSpan()).ToArray(), string.Join(' ', words));

    private static Argument.Block Limit(ulong value)
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), value);
        return Argument.Of(bytes, $"{value}");
    }
}
