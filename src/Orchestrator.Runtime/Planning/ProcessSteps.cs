using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using Orchestrator.Oci.Runtime.Seccomp;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Adds the last system calls of a start: they set up descriptors and the terminal, and execute the program. If
/// <paramref name="program"/> is set, it is executed instead of the first argument.
/// </summary>
internal sealed class ProcessSteps(Tape tape, ProcessConfig process, LaunchFacts facts, bool underInit = false, string? program = null)
{
    private const string DefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    private const int SetMask = 2, ParentDeathSignal = 1, JoinSessionKeyring = 1;

    private readonly ReportSteps _reports = new(tape, facts);

    private LaunchDescriptors Descriptors => facts.Descriptors;

    public static void Begin(Tape tape, LaunchFacts facts)
    {
        if (facts.Descriptors.ErrorPipe != facts.Descriptors.ErrorPipeNumber)
            tape.Add("", Syscall.dup3, Argument.Named(facts.Descriptors.ErrorPipe, "error-pipe"), facts.Descriptors.ErrorPipeNumber, CloseOnExec);
        var next = LaunchDescriptors.FirstPreserved + facts.Descriptors.Preserved;
        foreach (var passed in facts.Descriptors.Passed)
            tape.Add("", Syscall.dup3, passed, next++, 0);
        if (facts.Keyring is { } keyring)
            tape.Add("", Syscall.keyctl, Argument.Named(JoinSessionKeyring, "JOIN_SESSION_KEYRING"), keyring).Tolerate(Errno.ENOSYS, Errno.EACCES);
        tape.Add("", Syscall.umask, 0);
    }

    /// <summary>
    /// If a variable is set several times, only the last value is kept, because programs would read the first one. If
    /// HOME is not set, it is taken from the image's passwd file.
    /// </summary>
    public static ProcessConfig WithEnvironment(ProcessConfig process, LaunchFacts facts)
    {
        var names = new HashSet<string>();
        var given = process.Env.Where(e => e != "HOME=").Reverse();
        var variables = given.Where(e => names.Add(e.Split('=', 2)[0])).Reverse().ToList();
        if (!names.Contains("HOME"))
            variables.Add("HOME=" + (facts.HomeOf(process.User.Uid) is { Length: > 0 } home ? home : "/"));
        return process with { Env = variables };
    }

    public void StandardStreams()
    {
        Replace(Descriptors.Input, 0, "stdin");
        Replace(Descriptors.Output, 1, "stdout");
        Replace(Descriptors.Errors, 2, "stderr");
    }

    /// <summary>
    /// Opens a terminal in the container's own devpts. Its master side remains open until the parent has a descriptor
    /// of it, too.
    /// </summary>
    public void Terminal(RootDirectory root)
    {
        const string field = "process.terminal";
        var master = root.Open(field, "/dev/pts/ptmx", OpenFlags.ReadWrite | OpenFlags.NoTerminal);
        tape.Add(field, Syscall.ioctl, master, Argument.Named(0x40045431, "TIOCSPTLCK"), Words(0));
        if (process.ConsoleSize is { } size)
            tape.Add("process.consoleSize", Syscall.ioctl, master, Argument.Named(0x5414, "TIOCSWINSZ"), Words((uint)(size.Height | size.Width << 16), 0));
        var slave = tape.Add(field, Syscall.ioctl, master, Argument.Named(0x5441, "TIOCGPTPEER"), Argument.Flags(OpenFlags.ReadWrite | OpenFlags.NoTerminal));
        tape.Add(field, Syscall.dup3, master, LaunchDescriptors.TerminalInChild, CloseOnExec);
        var console = tape.Add(field, Syscall.open_tree, slave, "", OpenTree(recursive: false, emptyPath: true));
        root.Attach(console, "/dev/console", isDirectory: false, field, onLinks: false);
        Attach(slave, field);
        _reports.Ask(ChildReports.TerminalReady, field);
    }

    /// <summary>
    /// Makes the terminal the controlling terminal of the process, and connects stdin, stdout and stderr to it.
    /// </summary>
    public void Attach(Argument slave, string field)
    {
        foreach (var stream in (ReadOnlySpan<int>)[0, 1, 2])
            tape.Add(field, Syscall.dup3, slave, stream, 0);
        tape.Add(field, Syscall.ioctl, 0, Argument.Named(0x540E, "TIOCSCTTY"), 0);
        if (process.User.Uid != 0)
            tape.Add(field, Syscall.fchown, 0, process.User.Uid, Argument.Named(uint.MaxValue, "-1"));
    }

    /// <summary>
    /// Makes the container's user the owner of the streams, so that its program can open /dev/stdout.
    /// </summary>
    public void GiveStreams(bool inUserNamespace)
    {
        if (process.User.Uid == 0 && !inUserNamespace)
            return;
        foreach (var (given, stream) in new[] { (Descriptors.Input, 0), (Descriptors.Output, 1), (Descriptors.Errors, 2) })
        {
            if (given >= 0)
                tape.Add("process.user.uid", Syscall.fchown, stream, process.User.Uid, Argument.Named(uint.MaxValue, "-1")).Tolerate(Errno.EPERM, Errno.EROFS, Errno.EINVAL);
        }
    }

    /// <summary>
    /// Executes the program. If <paramref name="startHooks"/> is true, the process first waits until the parent has run
    /// the startContainer hooks.
    /// </summary>
    public void Execute(CredentialSteps credentials, SeccompConfig? seccomp, bool startHooks = false)
    {
        string[] candidates = program is null ? Candidates(process.Args, process.Env) : [program];
        if (facts.WaitsForStart || underInit)
            Probe(candidates);
        var notifies = seccomp is not null && SeccompCompiler.Notifies(seccomp);
        var reports = CloseDescriptors(notifies || facts.WaitsForStart || startHooks);
        // Install the filter before the wait for <c>start</c>. If the seccomp agent cannot be reached, <c>create</c>
        // must fail already.
        if (notifies)
            Filter(credentials, seccomp, reports);
        if (facts.WaitsForStart)
            reports.Ask(ChildReports.ReadyToStart, "start");
        else if (startHooks)
            reports.Ask(ChildReports.StartHooks, "hooks.startContainer");
        if (!notifies)
            Filter(credentials, seccomp, reports);
        if (underInit)
            Execute([InitSteps.Path], InitSteps.Arguments(process.Args));
        else
            Execute(candidates, process.Args);
    }

    // Closes all other descriptors before execve. The container's processes could otherwise reach files of the host
    // through the links in /proc/self/fd. This is done before the wait for <c>start</c>, because other processes can
    // read the links during that wait.
    private ReportSteps CloseDescriptors(bool keepsGoPipe)
    {
        var first = Descriptors.ErrorPipeNumber + 1;
        if (keepsGoPipe)
            tape.Add("", Syscall.dup3, Argument.Named(Descriptors.GoPipe, "go-pipe"), first, CloseOnExec);
        tape.Add("", Syscall.close_range, keepsGoPipe ? first + 1 : first, Argument.Named(uint.MaxValue, "max"), 0);
        return new ReportSteps(tape, facts with { Descriptors = Descriptors with { GoPipe = first } });
    }

    private void Filter(CredentialSteps credentials, SeccompConfig? seccomp, ReportSteps reports)
    {
        ResetSignals(tape, underInit ? SignalSet.Forwardable : SignalSet.Empty);
        credentials.Filter(seccomp, reports);
    }

    /// <summary>
    /// Resets the signals that this .NET process ignores or blocks, because its child processes inherit that.
    /// </summary>
    public static void ResetSignals(Tape tape, Argument blocked)
    {
        foreach (var signal in (ReadOnlySpan<int>)[Signals.Hangup, Signals.Interrupt, 3, Signals.Pipe, Signals.Terminate, Signals.Child])
            tape.Add("", Syscall.rt_sigaction, Argument.Named(signal, Signals.Name(signal)), Argument.Of(new byte[32], "SIG_DFL"), Argument.Null, SignalSet.Size);
        tape.Add("", Syscall.rt_sigprocmask, Argument.Named(SetMask, "SIG_SETMASK"), blocked, Argument.Null, SignalSet.Size);
    }

    /// <summary>
    /// Makes the kernel kill the process when the runtime ends. No other process waits for it, so it would otherwise
    /// continue unnoticed.
    /// </summary>
    public void EndWithParent() =>
        tape.Add("", Syscall.prctl, Argument.Named(ParentDeathSignal, "PR_SET_PDEATHSIG"), Argument.Named(Signals.Kill, "SIGKILL"), 0, 0, 0);

    /// <summary>
    /// Returns the paths where the program may be: the first argument itself, or its name in each directory of PATH.
    /// </summary>
    public static string[] Candidates(IReadOnlyList<string> args, IEnumerable<string> environment)
    {
        if (args.Count == 0 || args[0].Length == 0)
            throw new RuntimeConfigException("process.args", "is empty; expected a command and its arguments");
        if (args[0].Contains('/', StringComparison.Ordinal))
            return [args[0]];
        var path = environment.LastOrDefault(e => e.StartsWith("PATH=", StringComparison.Ordinal))?[5..] ?? DefaultPath;
        return [.. path.Split(':').Select(d => (d.Length == 0 ? "." : d.TrimEnd('/')) + "/" + args[0])];
    }

    // Checks that the program exists. The command <c>create</c> must fail if it does not, and not only the later
    // <c>start</c>.
    private void Probe(string[] candidates)
    {
        const int executable = 1;
        var probes = new List<(Step Access, Step IsDirectory)>();
        foreach (var candidate in candidates)
        {
            var access = tape.Add("process.args", Syscall.faccessat, HereDirectory, candidate, executable);
            // Checks whether the path is a directory. This call opens no file, because the container's limit on open
            // files already applies and may be very low.
            var isDirectory = tape.Add("process.args", Syscall.faccessat, HereDirectory, candidate + "/.", 0);
            // The check for executable files also accepts a directory. So call execve for it. This always fails, and
            // reports the right error.
            var refusal = tape.Add("process.args", Syscall.execve, candidate, Argument.Of([]), Argument.Of([]));
            if (candidate != candidates[^1])
            {
                access.OnError(tape.End, Errno.ENOENT, Errno.ENOTDIR, Errno.EACCES);
                refusal.Tolerate(Errno.EACCES);
            }
            probes.Add((access, isDirectory));
        }
        foreach (var (_, isDirectory) in probes)
            isDirectory.OnError(tape.End, Errno.ENOTDIR);
    }

    private void Execute(string[] candidates, IReadOnlyList<string> args) => Execute(tape, candidates, args,
        Descriptors.Listening == 0 ? process.Env : [.. process.Env, $"LISTEN_FDS={Descriptors.Listening}", "LISTEN_PID=1"]);

    public static void Execute(Tape tape, string[] candidates, IReadOnlyList<string> args, IEnumerable<string> env)
    {
        var arguments = Argument.Of(args);
        var environment = Argument.Of(env);
        foreach (var candidate in candidates)
        {
            var step = tape.Add("process.args", Syscall.execve, candidate, arguments, environment);
            if (candidate != candidates[^1])
                step.Tolerate(Errno.ENOENT, Errno.ENOTDIR, Errno.EACCES);
        }
    }

    private void Replace(int descriptor, int stream, string name)
    {
        if (descriptor >= 0 && descriptor != stream)
            tape.Add("", Syscall.dup3, Argument.Named(descriptor, name), stream, 0);
    }
}
