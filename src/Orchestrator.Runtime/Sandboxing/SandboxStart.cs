using System.Text;
using Orchestrator.Linux;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Sandboxing;

/// <summary>Prepares the container around a sandbox, and waits until gVisor runs the user's program.</summary>
internal sealed class SandboxStart : IDisposable
{
    /// <summary>The report of a successful start. Each other report is the reason for a failure.</summary>
    public const string Started = ".";

    private const int TimeoutMs = 60_000, ReportBytesMost = 2048;
    private const uint OwnerOnly = 0x1C0;

    private readonly Pipe _report = LaunchPipes.Create();

    /// <returns>The settings of the outer container.</returns>
    public (RuntimeConfig, LaunchFacts) Prepare(RuntimeConfig config, LaunchFacts facts, string directory)
    {
        ConfigChecks.Check(config);
        if (IsolationSteps.FirstIdOf(config) is not { } id || facts.WaitsForStart || facts.Descriptors.Preserved > 0)
            throw new RuntimeConfigException("linux.namespaces",
                $"gvisor needs {IsolationSteps.Field}, and works neither with create nor with --preserve-fds");
        var sandbox = new SandboxConfig(config, facts.Program);
        FileSystem.MakeDirectory(directory, OwnerOnly);
        FileSystem.WriteAll(directory + "/config.json", sandbox.Inner().ToJson());
        FileSystem.ChangeOwner(directory + "/config.json", id, id);
        FileSystem.ChangeOwner(directory, id, id);
        var helpers = Path.Join(Path.GetDirectoryName(sandbox.RunscPath), Runsc.Helpers);
        return (sandbox.Outer(directory, Directory.Exists(helpers) ? helpers : null), facts with
        {
            SandboxMounts = sandbox.Repeated(Directory.Exists),
            Descriptors = facts.Descriptors with { Passed = [_report.Writer.Number()] },
        });
    }

    /// <exception cref="RefusedException">The program does not run.</exception>
    public void Await()
    {
        _report.Writer.Dispose();
        if (FileDescriptors.Poll(_report.Reader.Number(), PollEvents.Readable, TimeoutMs) == PollEvents.None)
            throw new RefusedException($"gVisor has not started within {TimeoutMs / 1000} s");
        var bytes = new byte[ReportBytesMost];
        var count = FileDescriptors.Read(_report.Reader.Number(), bytes);
        if (count <= 0)
            throw new RefusedException("gVisor has ended during its start; the memory limit may be too low");
        if (Encoding.UTF8.GetString(bytes, 0, count) is var report and not Started)
            throw new RefusedException(report);
    }

    public void Dispose() => _report.Dispose();
}
