using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Sandboxing;

/// <summary>Turns a command for a sandbox into a call of runsc. No cgroup can end a process in gVisor, so a guard runs
/// the command there. It reads signals from a pipe, and kills the command when this process has ended.</summary>
internal sealed class SandboxExec : IDisposable
{
    public const string KeepChildren = "--keep-children";

    private readonly Pipe _signals = LaunchPipes.Create();
    private SafeFileHandle? _settings;

    /// <returns>The settings for the call in the outer container.</returns>
    public (RuntimeConfig, ProcessConfig, LaunchFacts) Prepare(
        RuntimeConfig config, ProcessConfig process, LaunchFacts facts, Arguments arguments)
    {
        if (arguments.Has("--detach", "-d") || facts.Descriptors.Preserved > 0)
            throw new UsageException("--detach and --preserve-fds are not supported in a sandbox");
        string[] guard = [InitSteps.Path, OwnVerbs.Guard, arguments.Has(KeepChildren) ? KeepChildren : "--"];
        var inside = SandboxConfig.Inside(ProcessSteps.WithEnvironment(process, facts), guard);
        _settings = LaunchPipes.MoveUp(MemoryFile.Create("process", inside.ToJson()));
        var descriptors = facts.Descriptors with { Passed = [_signals.Reader.Number(), _settings.Number()] };
        return (new SandboxConfig(config, facts.Program).Outer("/"), SandboxConfig.Around(process, Runsc.Exec()),
            facts with { Descriptors = descriptors });
    }

    public void Signal(int signal) => FileDescriptors.Write(_signals.Writer.Number(), [(byte)signal]);

    public void Dispose()
    {
        _signals.Dispose();
        _settings?.Dispose();
    }
}
