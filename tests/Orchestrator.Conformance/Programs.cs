using System.Diagnostics;
using Xunit;

namespace Orchestrator.Conformance;

/// <summary>Small programs for containers, compiled once. They make one system call and print its result.</summary>
internal static class Programs
{
    // "probe CALL ARGUMENTS..." makes the system call with this number or name. It prints the result or the negative
    // error number.
    private const string Call64 = """
        static long call(long n, long a, long b, long c, long d, long e, long f) {
          long r; register long r10 __asm__("r10") = d; register long r8 __asm__("r8") = e; register long r9 __asm__("r9") = f;
          __asm__ volatile("syscall" : "=a"(r) : "a"(n), "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9) : "rcx", "r11", "memory"); return r; }
        static long put(const char *s, long n) { return call(1, 1, (long)s, n, 0, 0, 0); }
        static void leave(long code) { call(231, code, 0, 0, 0, 0, 0); }
        __asm__(".globl _start\n_start: mov %rsp,%rdi\n and $-16,%rsp\n call begin\n");
        """;

    private const string Call32 = """
        static long call(long n, long a, long b, long c, long d, long e, long f) {
          long r; (void)e; (void)f; __asm__ volatile("int $0x80" : "=a"(r) : "a"(n), "b"(a), "c"(b), "d"(c), "S"(d) : "memory"); return r; }
        static long put(const char *s, long n) { return call(4, 1, (long)s, n, 0, 0, 0); }
        static void leave(long code) { call(252, code, 0, 0, 0, 0, 0); }
        __asm__(".globl _start\n_start: mov %esp,%eax\n and $-16,%esp\n sub $12,%esp\n push %eax\n call begin\n");
        """;

    private const string CallArm64 = """
        static long call(long n, long a, long b, long c, long d, long e, long f) {
          register long x8 __asm__("x8") = n, x0 __asm__("x0") = a, x1 __asm__("x1") = b, x2 __asm__("x2") = c,
            x3 __asm__("x3") = d, x4 __asm__("x4") = e, x5 __asm__("x5") = f;
          __asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2), "r"(x3), "r"(x4), "r"(x5) : "memory");
          return x0; }
        static long put(const char *s, long n) { return call(64, 1, (long)s, n, 0, 0, 0); }
        static void leave(long code) { call(94, code, 0, 0, 0, 0, 0); }
        __asm__(".globl _start\n_start: mov x0, sp\n bl begin\n");
        """;

    private const string CallArm32 = """
        static long call(long n, long a, long b, long c, long d, long e, long f) {
          register long r7 __asm__("r7") = n, r0 __asm__("r0") = a, r1 __asm__("r1") = b, r2 __asm__("r2") = c,
            r3 __asm__("r3") = d;
          __asm__ volatile("svc 0" : "+r"(r0) : "r"(r7), "r"(r1), "r"(r2), "r"(r3) : "memory"); return r0; }
        static long put(const char *s, long n) { return call(4, 1, (long)s, n, 0, 0, 0); }
        static void leave(long code) { call(248, code, 0, 0, 0, 0, 0); }
        __asm__(".globl _start\n_start: mov r0, sp\n bl begin\n");
        """;

    // The numbers come from the C headers, because they differ between processors.
    private const string Names = """
        #include <asm/unistd.h>
        static int same(const char *a, const char *b) { while (*a && *a == *b) { a++; b++; } return *a == *b; }
        #define NAME(name) if (same(s, #name)) return __NR_##name;
        static long named(const char *s) { NAME(geteuid) NAME(getppid) NAME(getpriority) NAME(ioprio_get) NAME(kill)
          NAME(pidfd_open) NAME(ppoll) NAME(ptrace) NAME(sched_getscheduler) NAME(bpf) NAME(kexec_load)
          NAME(init_module) NAME(swapon) NAME(reboot) NAME(settimeofday) NAME(add_key) NAME(keyctl) NAME(setns)
          NAME(open_by_handle_at) NAME(unshare) NAME(pivot_root) NAME(userfaultfd)
        #ifdef __NR_iopl
          NAME(iopl)
        #endif
          leave(2); }

        """;

    private const string NoNames = "static long named(const char *s) { leave(2); }\n";

    private const string Probe = """
        static long number(const char *s) { if (*s > '9') return named(s);
          long n = 0; int base = 10, minus = 0; if (*s == '-') { minus = 1; s++; }
          if (s[0] == '0' && s[1] == 'x') { base = 16; s += 2; }
          for (; *s; s++) n = n * base + (*s <= '9' ? *s - '0' : *s - 'a' + 10); return minus ? -n : n; }
        void begin(long *stack) {
          long argc = stack[0]; char **argv = (char **)(stack + 1); long a[7] = {0};
          for (int i = 1; i < argc && i < 8; i++) a[i - 1] = number(argv[i]);
          long r = call(a[0], a[1], a[2], a[3], a[4], a[5], a[6]);
          char text[24]; int at = 24; text[--at] = '\n'; long v = r < 0 ? -r : r;
          do { text[--at] = '0' + v % 10; v /= 10; } while (v); if (r < 0) text[--at] = '-';
          put(text + at, 24 - at); leave(0); }
        """;

    private static readonly Lazy<string> s_directory = new(() => Directory.CreateTempSubdirectory("orc-programs").FullName);
    private static readonly Lazy<string> s_probe = new(() =>
        Compile("probe", $"{(Processor.IsArm ? CallArm64 : Call64)}\n{Names}{Probe}", is32Bit: false));
    private static readonly Lazy<string> s_probe32 = new(() =>
        Compile("probe32", (Processor.IsArm ? CallArm32 : Call32) + NoNames + Probe, is32Bit: true));

    private static readonly Lazy<bool> s_runs32 = new(() =>
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(s_probe32.Value, ["20"]) { RedirectStandardOutput = true })!;
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
    });

    static Programs() => AppDomain.CurrentDomain.ProcessExit += (_, _) =>
    {
        if (s_directory.IsValueCreated)
            Directory.Delete(s_directory.Value, recursive: true);
    };

    public static void PutProbe(Bundle bundle) => Put(bundle, s_probe.Value, "probe");

    /// <summary>Puts the same probe into the container as a 32-bit program. The test is skipped if the kernel cannot
    /// run it.</summary>
    public static void PutProbe32(Bundle bundle)
    {
        Assert.SkipUnless(s_runs32.Value, "this kernel runs no 32-bit programs");
        Put(bundle, s_probe32.Value, "probe32");
    }

    /// <summary>Compiles a static C program, and puts it into the container.</summary>
    public static void PutC(Bundle bundle, string name, string source) =>
        Put(bundle, Compile(name + Guid.NewGuid().ToString("N"), source, false, freestanding: false), name);

    private static void Put(Bundle bundle, string program, string name) => File.Copy(program, Path.Combine(bundle.Rootfs, "bin", name));

    private static string Compile(string name, string source, bool is32Bit, bool freestanding = true)
    {
        var (compiler, machine) = (Processor.IsArm, is32Bit) switch
        {
            (true, true) => ("/usr/bin/arm-linux-gnueabihf-gcc", "-marm"),
            (true, false) => ("/usr/bin/gcc", "-mabi=lp64"),
            (false, true) => ("/usr/bin/gcc", "-m32"),
            (false, false) => ("/usr/bin/gcc", "-m64"),
        };
        Assert.SkipUnless(File.Exists(compiler), $"needs {compiler}");
        var (code, program) = (Path.Combine(s_directory.Value, name + ".c"), Path.Combine(s_directory.Value, name));
        File.WriteAllText(code, source);
        string[] arguments = [machine, "-O1", "-static", "-fno-stack-protector", "-fno-pie", "-no-pie", .. freestanding ? ["-nostdlib", "-ffreestanding"] : Array.Empty<string>(), "-w", "-o", program, code];
        using var gcc = Process.Start(new ProcessStartInfo(compiler, arguments) { RedirectStandardError = true })!;
        var errors = gcc.StandardError.ReadToEnd();
        gcc.WaitForExit();
        Assert.True(gcc.ExitCode == 0, errors);
        return program;
    }
}
