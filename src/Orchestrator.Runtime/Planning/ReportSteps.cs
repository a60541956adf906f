using System.Buffers.Binary;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// The numbers of the messages that a child sends to its parent during a start. A failure is reported as the index of
/// the failed system call, which is 0 or more. So all other messages have negative numbers.
/// </summary>
public static class ChildReports
{
    public const long ReadyToStart = -2, TerminalReady = -3;

    /// <summary>The child is in its new user namespace, and needs the parent to write its id maps.</summary>
    public const long MapsWanted = -4;

    /// <summary>
    /// The first child has cloned itself, and the clone becomes the container's process. The message also contains the
    /// clone's pid.
    /// </summary>
    public const long Cloned = -5;

    /// <summary>
    /// All mounts are made, and pivot_root is next. The parent now runs the prestart, createRuntime and createContainer
    /// hooks.
    /// </summary>
    public const long CreateHooks = -6;

    /// <summary>The child is ready to execute its program. The parent now runs the startContainer hooks.</summary>
    public const long StartHooks = -7;

    /// <summary>
    /// The seccomp filter is installed. The message also contains the number of the descriptor through which a program
    /// outside the container decides on system calls.
    /// </summary>
    public const long ListenerReady = -8;

    /// <summary>The parent must copy the content of a directory into the new tmpfs that will hide it.</summary>
    public const long CopyWanted = -9;

    /// <summary>
    /// The parent must map the user and group ids of a bind mount. The message also contains the mount's index.
    /// </summary>
    public const long MappingWanted = -10;

    /// <summary>
    /// The parent must copy the permissions of a directory to the new tmpfs that will hide it. This is needed if the
    /// mount options of the tmpfs do not contain any permissions.
    /// </summary>
    public const long ModeWanted = -11;

    public static string Name(long kind) => kind switch
    {
        ReadyToStart => "ready",
        TerminalReady => "terminal",
        MapsWanted => "maps-wanted",
        Cloned => "cloned",
        CreateHooks => "create-hooks",
        StartHooks => "start-hooks",
        ListenerReady => "listener",
        CopyWanted => "copy-wanted",
        MappingWanted => "mapping-wanted",
        ModeWanted => "mode-wanted",
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "no report"),
    };
}

/// <summary>
/// Adds the system calls by which a child process reports to its parent and waits for answers. Reports are sent through
/// the error pipe, and answers of one byte through the go pipe.
/// </summary>
internal sealed class ReportSteps(Tape tape, LaunchFacts facts)
{
    private const int Size = 16, NumberOffset = 8;

    public void Ask(long kind, string field, int number = 0)
    {
        Send(Report(kind, number), field);
        WaitForGo(field);
    }

    /// <summary>
    /// Makes a report whose second field is the result of the system call <paramref name="step"/>, such as a pid. It is
    /// filled in when the child runs.
    /// </summary>
    public static Argument.Block WithResultOf(Step step, long kind)
    {
        var report = Report(kind);
        step.ResultIn = (report, NumberOffset);
        return report;
    }

    public void Send(Argument.Block report, string field) =>
        tape.Add(field, Syscall.write, facts.Descriptors.ErrorPipeNumber, report, Size);

    public void WaitForGo(string field) =>
        tape.Add(field, Syscall.read, Argument.Named(facts.Descriptors.GoPipe, "go-pipe"), Argument.Of(new byte[1], "{1 byte}"), 1);

    private static Argument.Block Report(long kind, int number = 0)
    {
        var report = new byte[Size];
        BinaryPrimitives.WriteInt64LittleEndian(report, kind);
        BinaryPrimitives.WriteInt64LittleEndian(report.AsSpan(NumberOffset), number);
        return Argument.Of(report, ChildReports.Name(kind));
    }
}
