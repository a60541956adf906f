using System.Text.Json;
using Orchestrator.Linux;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Sandboxing;

/// <summary>The command lines of runsc. All paths are those in the container around a sandbox.</summary>
internal static class Runsc
{
    public const string Program = "/bin/runsc", PidFile = "/pid", Log = "/log";

    /// <summary>Newer releases have further programs in this directory beside runsc.</summary>
    public const string Helpers = "gvisor-bin";

    private const string Id = "sandbox";
    private const int Urgent = 23, LastStandardSignal = 31;

    // With shared files and no overlay, gVisor keeps no writes in its own memory, and sees the files of a copy.
    private static readonly string[] s_command =
        [Program, "--root=/state", "--network=host", "--ignore-cgroups", "--overlay2=none", "--file-access=shared"];

    public static string[] Run(bool opensSockets) =>
    [
        .. s_command, "--log=" + Log, "--log-format=json", "--host-uds=" + (opensSockets ? "open" : "none"),
        "--oci-seccomp", "run", "--detach", "--bundle=/", "--pid-file=" + PidFile, Id,
    ];

    /// <summary>The command inherits descriptor 3, and descriptor 4 has its settings.</summary>
    public static string[] Exec() => [.. s_command, "exec", "--pass-fd=3:3", "--process=/proc/self/fd/4", Id];

    /// <summary>Sends a signal from inside, because `runsc kill` knows no real-time signals.</summary>
    public static string[] Signal(int signal) =>
        [.. s_command, "exec", "--cwd=/", "--cap=CAP_KILL", Id, InitSteps.Path, OwnVerbs.Signal, $"{signal}"];

    /// <summary>Returns whether gVisor passes a signal on to the program. It keeps the others for itself.</summary>
    public static bool PassesOn(int signal) =>
        signal is not (Signals.Pipe or Urgent or > LastStandardSignal) && !SignalSet.IsFault(signal);

    /// <summary>Returns the reason for a failed start from the lines of <see cref="Log"/>.</summary>
    public static string Explain(IEnumerable<string> log, string command)
    {
        var reason = log.Select(ErrorIn).LastOrDefault(error => error is not null)
            ?? "runsc has ended without a message; the limit of memory or processes may be too low";
        if (reason.Contains("error finding executable", StringComparison.Ordinal))
            return FailureText.Execution(command, Errno.ENOENT);
        if (reason.Contains("failed to load /", StringComparison.Ordinal))
            return $"exec: \"{command}\": {reason[(reason.LastIndexOf(':') + 1)..].Trim()}";
        return $"gVisor cannot start: {reason}";
    }

    private static string? ErrorIn(string line)
    {
        try
        {
            using var entry = JsonDocument.Parse(line);
            return entry.RootElement is { ValueKind: JsonValueKind.Object } fields
                && fields.TryGetProperty("level", out var level) && level.ToString() == "error"
                && fields.TryGetProperty("msg", out var message) ? message.ToString() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
