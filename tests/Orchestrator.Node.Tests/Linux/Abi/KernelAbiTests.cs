using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Arm64;
using Orchestrator.Linux.X64;
using Xunit;

namespace Orchestrator.Tests.Linux.Abi;

/// <summary>Compares our constants with the C headers of both architectures.</summary>
[AfterGate]
public sealed partial class KernelAbiTests
{
    private static readonly string[] s_headers =
    [
        "errno.h", "fcntl.h", "poll.h", "sched.h", "signal.h", "stddef.h", "termios.h", "netinet/in.h", "netinet/tcp.h",
        "sys/epoll.h", "sys/eventfd.h", "sys/file.h", "sys/inotify.h", "sys/ioctl.h", "sys/mman.h", "sys/mount.h",
        "sys/personality.h", "sys/prctl.h", "sys/resource.h", "sys/signalfd.h", "sys/socket.h", "sys/stat.h",
        "sys/statfs.h", "sys/timerfd.h", "sys/wait.h", "sys/xattr.h", "linux/audit.h", "linux/btrfs.h",
        "linux/capability.h", "linux/loop.h", "linux/openat2.h", "linux/seccomp.h",
    ];

    private static readonly Dictionary<OpenFlags, string> s_openFlags = new Dictionary<OpenFlags, string>
    {
        [OpenFlags.ReadOnly] = "O_RDONLY",
        [OpenFlags.WriteOnly] = "O_WRONLY",
        [OpenFlags.ReadWrite] = "O_RDWR",
        [OpenFlags.Create] = "O_CREAT",
        [OpenFlags.Exclusive] = "O_EXCL",
        [OpenFlags.NoTerminal] = "O_NOCTTY",
        [OpenFlags.Truncate] = "O_TRUNC",
        [OpenFlags.Append] = "O_APPEND",
        [OpenFlags.NonBlocking] = "O_NONBLOCK",
        [OpenFlags.DataSync] = "O_DSYNC",
        [OpenFlags.Directory] = "O_DIRECTORY",
        [OpenFlags.NoFollow] = "O_NOFOLLOW",
        [OpenFlags.CloseOnExec] = "O_CLOEXEC",
        [OpenFlags.Path] = "O_PATH",
    };

    public static TheoryData<string> Architectures => ["amd64", "arm64"];

    [Theory, MemberData(nameof(Architectures))]
    public Task Each_system_call_has_its_number(string architecture) => HeadersOf(architecture).AssertAsync(
        ["asm/unistd.h"], Enum.GetValues<Syscall>().Select(c => $"__NR_{c} == {AbiOf(architecture).Number(c)}"));

    [Theory, MemberData(nameof(Architectures))]
    public Task Each_flag_of_open_has_its_value(string architecture) => HeadersOf(architecture).AssertAsync(
        s_headers, Enum.GetValues<OpenFlags>().Select(f => $"{s_openFlags[f]} == {f.Bits(AbiOf(architecture))}"));

    [Theory, MemberData(nameof(Architectures))]
    public Task Each_error_has_its_number(string architecture) => HeadersOf(architecture).AssertAsync(s_headers,
        typeof(Errno).GetFields(BindingFlags.Public | BindingFlags.Static)
            .Select(field => $"{field.Name} == {field.GetRawConstantValue()}"));

    [Theory, MemberData(nameof(Architectures))]
    public Task Structs_have_the_layouts_that_we_use(string architecture) => HeadersOf(architecture).AssertAsync(
        s_headers,
        [
            $"offsetof(struct epoll_event, data) == {AbiOf(architecture).EpollDataOffset}",
            $"sizeof(struct epoll_event) == {AbiOf(architecture).EpollDataOffset + sizeof(long)}",
            $"sizeof(struct statx) == {Unsafe.SizeOf<StatX>()}",
            $"sizeof(struct statfs) == {Unsafe.SizeOf<StatFs>()}",
            $"sizeof(struct timespec) == {Unsafe.SizeOf<TimeSpec>()}",
            $"sizeof(struct pollfd) == {Unsafe.SizeOf<PollEntry>()}",
            "offsetof(struct statfs, f_flags) == 80", "sizeof(struct msghdr) == 56", "sizeof(struct cmsghdr) == 16",
            "sizeof(struct termios) == 60", "sizeof(struct open_how) == 24", "offsetof(siginfo_t, si_pid) == 16",
            "offsetof(siginfo_t, si_status) == 24", "sizeof(struct signalfd_siginfo) == 128",
        ]);

    /// <summary>All other constants of our code are written once, so they must be equal on both processors.</summary>
    [Fact]
    public async Task No_further_constant_differs_between_the_processors()
    {
        var (x64, arm64) = (await CHeaders.X64.MacrosAsync(s_headers), await CHeaders.Arm64.MacrosAsync(s_headers));
        var differing = x64.Where(m => arm64.TryGetValue(m.Key, out var other) && other != m.Value)
            .Select(m => m.Key).Where(name => !NotOfKernel().IsMatch(name));
        // We use none of these but O_DIRECTORY and O_NOFOLLOW.
        Assert.Equal(
            ["__O_DIRECT", "__O_DIRECTORY", "__O_NOFOLLOW"],
            differing.Order(StringComparer.Ordinal));
    }

    [Theory, MemberData(nameof(Architectures))]
    public async Task The_tables_for_seccomp_agree_with_the_headers_in_both_directions(string architecture)
    {
        foreach (var tables in AbiOf(architecture).CallTables().GroupBy(table => table.Name))
        {
            var headers = CHeaders.Of(tables.Key);
            var ours = tables.SelectMany(Numbers).ToDictionary();
            var theirs = (await headers.MacrosAsync("asm/unistd.h")).Keys.Select(macro => CallMacro().Match(macro))
                .Where(match => match.Success).ToDictionary(match => match.Groups[1].Value, match => match.Value);
            Assert.Empty(theirs.Keys.Except(ours.Keys));
            // Only the newest calls may be missing from the headers, and they are the same for all processors.
            Assert.Empty(ours.Keys.Except(theirs.Keys).Except(Words(CallNames.Common.Text)));
            await headers.AssertAsync(["asm/unistd.h"], theirs.Select(call => $"{call.Value} == {ours[call.Key]}"));
        }
    }

    [Fact]
    public Task Filters_know_each_architecture_by_the_kernels_number() => CHeaders.X64.AssertAsync(s_headers,
        new X64Abi().CallTables().Concat(new Arm64Abi().CallTables()).Select(table =>
            $"AUDIT_ARCH_{table.Name[10..] switch { "X86" => "I386", "X32" => "X86_64", var name => name }}"
            + $" == {table.Audit}u"));

    private static KernelAbi AbiOf(string architecture) => architecture == "amd64" ? new X64Abi() : new Arm64Abi();

    private static CHeaders HeadersOf(string architecture) => architecture == "amd64" ? CHeaders.X64 : CHeaders.Arm64;

    private static string[] Words(string text) =>
        text.Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static Dictionary<string, long> Numbers(CallTable table)
    {
        var numbers = new Dictionary<string, long>();
        foreach (var names in table.Names)
            foreach (var (index, name) in Words(names.Text).Index())
                numbers[name] = table.Base + names.First + index;
        foreach (var name in Words(table.Missing).Append("-"))
            numbers.Remove(name);
        return numbers;
    }

    // The name sync_file_range2 is only a second name of a call.
    [GeneratedRegex("^__(?:ARM_)?NR_(?!syscalls$|arch_specific_syscall$|sync_file_range2$)([a-z_][a-z0-9_]*)$")]
    private static partial Regex CallMacro();

    // These macros describe types and functions of the C library.
    [GeneratedRegex("^(__(?!O_)|_[A-Z])")]
    private static partial Regex NotOfKernel();
}
