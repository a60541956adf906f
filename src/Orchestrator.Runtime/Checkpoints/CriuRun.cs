using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Planning;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Checkpoints;

/// <summary>Runs criu once. The caller first adds the system calls that prepare its process.</summary>
internal sealed class CriuRun : IDisposable
{
    private const int OutputMax = 1 << 20, FirstInherited = 100;

    private readonly Pipe _errorPipe = LaunchPipes.Create();
    private readonly SafeFileHandle _output = LaunchPipes.MoveUp(MemoryFile.Create("criu"));
    private readonly List<string> _arguments;
    private readonly string[] _environment;
    private int _nextInherited = FirstInherited;

    public CriuRun(string verb, string checkpoint, string searchPath)
    {
        _environment = ["PATH=" + searchPath];
        _arguments =
        [
            "criu", verb, "--images-dir", checkpoint, "-v1", "--no-default-config", "--manage-cgroups=ignore",
            "--tcp-close", "--file-locks",
        ];
        Tape.Add("", Syscall.dup3, _errorPipe.Writer.Number(), LaunchDescriptors.ErrorPipeInChild, CloseOnExec);
        Tape.Add("", Syscall.dup3, _output.Number(), 1, 0);
        Tape.Add("", Syscall.dup3, _output.Number(), 2, 0);
    }

    public Tape Tape { get; } = new();

    public void Add(params ReadOnlySpan<string> arguments) => _arguments.AddRange(arguments);

    /// <summary>Runs criu in the container's network namespace, so that it leaves the network to the engine.</summary>
    public void JoinNetwork(string path)
    {
        var flags = Argument.Flags(OpenFlags.ReadOnly | OpenFlags.CloseOnExec);
        var file = Tape.Add("linux.namespaces", Syscall.openat, HereDirectory, path, flags, 0);
        Tape.Add("linux.namespaces", Syscall.setns, file, (int)NamespaceKinds.Network);
    }

    /// <summary>Gives the restored processes a descriptor in place of the saved file with this key.</summary>
    public void Inherit(int descriptor, string key)
    {
        Tape.Add("", Syscall.dup3, descriptor, _nextInherited, 0);
        Add("--inherit-fd", $"fd[{_nextInherited++}]:{key}");
    }

    /// <returns>The process of criu, which has ended.</returns>
    public ChildProcess Run(CloneOptions options, int limitSeconds)
    {
        ProcessSteps.ResetSignals(Tape, SignalSet.Empty);
        ProcessSteps.Execute(Tape, ProcessSteps.Candidates(_arguments, _environment), _arguments, _environment);
        var child = Launcher.Launch(Tape, LaunchDescriptors.ErrorPipeInChild, options);
        _errorPipe.Writer.Dispose();
        var failure = Launcher.ReadFailure(_errorPipe.Reader.Number());
        if (failure is null && Processes.WaitForExit(child.PidFd, limitSeconds * 1000))
            return child;
        using (child)
            Processes.Signal(child.PidFd, Signals.Kill);
        throw new RefusedException(failure is { } failed
            ? "criu cannot be started: " + FailureText.Describe(Tape, failed, _arguments)
            : $"criu has not finished within {limitSeconds} s");
    }

    public RefusedException Failure() =>
        new(CriuErrors.Describe(Encoding.UTF8.GetString(MemoryFile.Read(_output, OutputMax))));

    public void Dispose()
    {
        _errorPipe.Dispose();
        _output.Dispose();
    }
}
