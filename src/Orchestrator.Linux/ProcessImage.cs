using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux;

/// <summary>The program that this process runs.</summary>
public static unsafe class ProcessImage
{
    private const string Self = "/proc/self/exe";
    private const int EmptyPath = 0x1000, PagesMax = 1 << 14;

    /// <summary>The path of the program file.</summary>
    public static string Path => File.ResolveLinkTarget(Self, false)!.FullName;

    public static int Pid => Libc.getpid();

    public static uint Uid => Libc.getuid();

    /// <summary>Returns a text that identifies a program file. The text changes if the file is replaced.</summary>
    public static string Identity(string program)
    {
        using var file = FileSystem.Open(program, OpenFlags.Path);
        var status = FileSystem.Status(file);
        return string.Create(CultureInfo.InvariantCulture, $"{status.Device}:{status.Inode}:{status.Size}:{status.ModifiedSeconds}.{status.ModifiedNanoseconds}");
    }

    public static uint Gid => Libc.getgid();

    /// <summary>
    /// True if this process runs its program from a read-only mount. No process can then write to the program file
    /// through /proc/PID/exe.
    /// </summary>
    public static bool IsSealed()
    {
        const long readOnly = 1;
        StatFs status;
        fixed (byte* path = Libc.Z(Self))
            Libc.Check(Libc.statfs(path, &status), "statfs " + Self);
        return (status.Flags & readOnly) != 0;
    }

    /// <summary>
    /// Opens this program on a read-only mount of its own. A process that runs it can enter a container safely.
    /// Otherwise root in the container could overwrite the host's program through /proc/PID/exe (CVE-2019-5736).
    /// </summary>
    public static SafeFileHandle OpenSealed() => OpenSealed(Path);

    /// <summary>
    /// Opens another program on a read-only mount of its own, so that root in a container cannot overwrite the program
    /// file.
    /// </summary>
    public static SafeFileHandle OpenSealed(string program)
    {
        const int here = -100, clone = 1, closeOnExec = 0x80000;
        var readOnly = stackalloc ulong[4] { 1, 0, 0, 0 };
        fixed (byte* path = Libc.Z(program), empty = Libc.Z(""))
        {
            var tree = (int)Libc.Check(Libc.syscall(Syscall.open_tree, here, (nint)path, clone | closeOnExec, 0, 0, 0),
                $"open_tree of {program}");
            Libc.Check(Libc.syscall(Syscall.mount_setattr, tree, (nint)empty, EmptyPath, (nint)readOnly, 32, 0),
                $"mount_setattr of {program}");
            return new SafeFileHandle(tree, true);
        }
    }

    /// <summary>
    /// Finds the memory that contains this program's code and constants, so that <see cref="ForgetCode"/> can release
    /// it. It consists of the mapped memory before the first writable part.
    /// </summary>
    public static (nint Start, nint Length) FindCode()
    {
        nint start = 0, end = 0;
        foreach (var line in File.ReadLines("/proc/self/maps").TakeWhile(l => l.Split(' ')[1][1] != 'w'))
        {
            var ends = line.Split(' ')[0].Split('-').Select(e => nint.Parse(e, NumberStyles.HexNumber, CultureInfo.InvariantCulture)).ToArray();
            if (end != 0 && ends[0] != end)
                break;
            start = start == 0 ? ends[0] : start;
            end = ends[1];
        }
        return (start, end - start);
    }

    /// <summary>
    /// Releases the memory of this program's code and constants, so that a process that mostly waits needs little
    /// memory. If they are needed again, the kernel gets them from the page cache.
    /// </summary>
    public static void ForgetCode((nint Start, nint Length) code)
    {
        const int dontNeed = 4;
        var pageSize = Environment.SystemPageSize;
        Span<ulong> pages = stackalloc ulong[(int)Math.Min(code.Length / pageSize, PagesMax)];
        using (var map = FileSystem.Open("/proc/self/pagemap", OpenFlags.ReadOnly))
            FileDescriptors.ReadAt(map.Number(), MemoryMarshal.AsBytes(pages), code.Start / pageSize * sizeof(ulong));
        for (var i = 0; i < pages.Length; i++)
        {
            var first = i;
            while (i < pages.Length && !IsOwn(pages[i]))
                i++;
            if (i > first)
                _ = Libc.madvise((void*)(code.Start + first * pageSize), (nuint)((i - first) * pageSize), dontNeed);
        }
    }

    // Returns true for a page that was changed when the program started. Such a page must be kept, because the kernel
    // would read the unchanged content from the program file.
    private static bool IsOwn(ulong page)
    {
        const ulong presentOrSwapped = 3UL << 62, ofFile = 1UL << 61;
        return (page & presentOrSwapped) != 0 && (page & ofFile) == 0;
    }

    /// <summary>
    /// Replaces this process' program by an open program file, for example from <see cref="OpenSealed()"/>. On success
    /// it never returns, and after an error it throws.
    /// </summary>
    public static void Execute(SafeFileHandle program, IReadOnlyList<string> arguments, IEnumerable<string> environment)
    {
        using var argv = new NativeStrings(arguments);
        using var envp = new NativeStrings(environment);
        fixed (byte* empty = Libc.Z(""))
            Libc.Check(Libc.syscall(Syscall.execveat, program.Number(), (nint)empty, (nint)argv.Pointer,
                (nint)envp.Pointer, EmptyPath, 0), "execute " + arguments[0]);
    }
}
