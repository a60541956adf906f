using System.Buffers.Binary;
using System.Collections;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Linux.Tapes;
using Orchestrator.Linux.X64;

namespace Orchestrator.Agent;

/// <summary>Starts orcd as a separate process that serves clients on other machines. Because these could attack it, it
/// runs as its own user without privileges, in its own session and cgroup.</summary>
/// <param name="process">The name, user and limits of the process.</param>
/// <param name="cgroupParent">The parent of the process's cgroup.</param>
/// <param name="program">The path of the program orcd.</param>
internal sealed class UnprivilegedLauncher(
    UnprivilegedProcess process, string cgroupParent, string program = "/proc/self/exe")
{
    private const int FirstDescriptor = 3, Descriptors = 1 << 20;
    private const int CpuWeight = 50, CpuWeightNormal = 100, CpuSharesNormal = 1024;
    private const int FileLimit = 7, CoreLimit = 4, SetMask = 2, NoNewPrivileges = 38, CloseRangeOnExec = 4;
    private const int EmptyPath = 0x1000, OnExec = 0x80000;

    private const int KeepCapabilities = 8, BindLowPorts = 10, Ambient = 47, AmbientRaise = 2;
    private const uint CapabilityVersion = 0x20080522;

    private readonly CgroupLayout _cgroups = CgroupLayout.Read();

    /// <summary>Identifies the program file. If a running process has another value, it runs another version of the
    /// program, and must be replaced.</summary>
    public string Program { get; } = ProcessImage.Identity(program);

    private Cgroup Group => new(_cgroups, $"/{cgroupParent}/{process.Name}");

    /// <param name="arguments">The arguments after the name of the command.</param>
    /// <param name="descriptors">The process gets them as its descriptors 3, 4 and so on.</param>
    /// <exception cref="LinuxException">The process cannot be started.</exception>
    public ChildProcess Start(IReadOnlyList<string> arguments, params IReadOnlyList<SafeFileHandle> descriptors)
    {
        PrepareGroup();
        using var image = FileSystem.Open(program, OpenFlags.ReadOnly | OpenFlags.CloseOnExec);
        using var unified = _cgroups.Unified is { } hierarchy
            ? FileSystem.Open(hierarchy.Directory(Group.Path), OpenFlags.Path | OpenFlags.Directory) : null;
        using var failure = FileDescriptors.CreatePipe();
        // The started process gets its descriptors at the numbers from 3. Copy all descriptors to higher numbers first,
        // so that none is overwritten meanwhile.
        using var errors = Up(failure.Writer);
        List<SafeFileHandle> copies = [.. descriptors.Append(image).Select(Up)];
        var tape = Steps([.. copies.Select(c => c.Number())], arguments);
        var child = Launcher.Launch(tape, errors.Number(), new CloneOptions(CgroupFd: unified?.Number() ?? -1));
        copies.ForEach(c => c.Dispose());
        failure.Writer.Dispose();
        errors.Dispose();
        if (Launcher.ReadFailure(failure.Reader.Number()) is not { } failed)
            return child;
        using (child)
            Processes.Reap(child.PidFd);
        throw new LinuxException(failed.Errno, tape.Steps[Math.Max(0, failed.StepIndex)].ToString());
    }

    /// <summary>Removes the cgroup. Call this after the last process has ended.</summary>
    public void Clean()
    {
        if (!Group.Remove())
            return;
        foreach (var parent in _cgroups.All.Select(h => h.Directory("/" + cgroupParent)).Where(Cgroup.WasMadeOnTheWay))
            Cgroup.TryRemove(parent);
    }

    private static SafeFileHandle Up(SafeFileHandle handle) =>
        FileDescriptors.MoveUp(new SafeFileHandle(FileDescriptors.Copy(handle.Number(), closeOnExec: true), true), 100);

    /// <summary>Lists the system calls that the new process makes before it executes the program.</summary>
    /// <param name="descriptors">The descriptors for the process, followed by that of the program file.</param>
    /// <param name="arguments">The arguments after the name of the command.</param>
    private Tape Steps(int[] descriptors, IReadOnlyList<string> arguments)
    {
        var image = FirstDescriptor + descriptors.Length - 1;
        var tape = new Tape();
        tape.Add("", Syscall.setsid);
        foreach (var hierarchy in _cgroups.V1)
        {
            var tasks = tape.Add(
                "cgroup", Syscall.openat, FileSystem.CurrentDirectory, hierarchy.Directory(Group.Path) + "/tasks",
                Argument.Flags(OpenFlags.WriteOnly | OpenFlags.CloseOnExec), 0);
            tape.Add("cgroup", Syscall.write, tasks, "0", 1);
        }
        var nothing = tape.Add(
            "", Syscall.openat, FileSystem.CurrentDirectory, "/dev/null",
            Argument.Flags(OpenFlags.ReadWrite | OpenFlags.CloseOnExec), 0);
        tape.Add("", Syscall.dup3, nothing, 0, 0);
        foreach (var (index, descriptor) in descriptors.Index())
        {
            var place = FirstDescriptor + index;
            tape.Add("", Syscall.dup3, descriptor, place, place == image ? OnExec : 0);
        }
        tape.Add("", Syscall.close_range, image, uint.MaxValue, CloseRangeOnExec);
        // Raise the limit on open files. Even root may lack the right to do this, for example in a container. The
        // process then keeps the agent's limit.
        tape.Add("", Syscall.prlimit64, 0, FileLimit, Limit(Descriptors), Argument.Null).Tolerate(Errno.EPERM);
        // Disable core dumps, because they would write private keys to a file.
        tape.Add("", Syscall.prlimit64, 0, CoreLimit, Limit(0), Argument.Null);
        Restrict(tape);
        string[] all = ["orcd", process.Name, .. arguments];
        tape.Add("", Syscall.rt_sigprocmask, SetMask, Argument.Of(new byte[8], "none"), Argument.Null, 8);
        tape.Add("program", Syscall.execveat, image, "", Argument.Of(all), Argument.Of(Environment()), EmptyPath);
        return tape;
    }

    // Changes the user of the process, and with it removes all capabilities. Only a process that opens ports below 1024
    // keeps the one that it needs.
    private void Restrict(Tape tape)
    {
        tape.Add("user", Syscall.prctl, KeepCapabilities, process.OpensPorts ? 1 : 0, 0, 0, 0);
        tape.Add("user", Syscall.setgroups, 0, Argument.Null);
        tape.Add("user", Syscall.setresgid, process.User, process.User, process.User);
        tape.Add("user", Syscall.setresuid, process.User, process.User, process.User);
        if (process.OpensPorts)
        {
            const uint only = 1u << BindLowPorts;
            tape.Add("user", Syscall.capset, Words(CapabilityVersion, 0), Words(only, only, only, 0, 0, 0));
            tape.Add("user", Syscall.prctl, Ambient, AmbientRaise, BindLowPorts, 0, 0);
        }
        tape.Add("user", Syscall.prctl, NoNewPrivileges, 1, 0, 0, 0);
        tape.Add("user", Syscall.chdir, "/");
    }

    // Pass only these environment variables, because others may contain credentials. HOME must be set, because .NET
    // looks for certificates in the home directory.
    private static IEnumerable<string> Environment() =>
        System.Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Where(v => ((string)v.Key).StartsWith("DOTNET_", StringComparison.Ordinal))
            .Select(v => $"{v.Key}={v.Value}").Append("DOTNET_EnableDiagnostics=0").Append("HOME=/");

    private static Argument.Block Words(params uint[] words) =>
        Argument.Of(MemoryMarshal.AsBytes(words.AsSpan()).ToArray(), string.Join(' ', words));

    private static Argument.Block Limit(ulong value)
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), value);
        return Argument.Of(bytes, $"{value}");
    }

    // Limit the process, so that a flood of requests cannot take the memory or processor time that the agent needs for
    // its heartbeats.
    private void PrepareGroup()
    {
        Group.Create();
        Write("memory", IsUnified("memory") ? "memory.max" : "memory.limit_in_bytes", process.MemoryBytes);
        if (IsUnified("cpu"))
            Write("cpu", "cpu.weight", CpuWeight);
        else
            Write("cpu", "cpu.shares", CpuSharesNormal * CpuWeight / CpuWeightNormal);
    }

    private bool IsUnified(string controller) => _cgroups.Find(controller)?.IsUnified == true;

    private void Write(string controller, string file, long value)
    {
        if (Group.FilePath(controller, file) is { } path && FileSystem.Exists(path))
            FileSystem.WriteText(path, $"{value}");
    }
}
