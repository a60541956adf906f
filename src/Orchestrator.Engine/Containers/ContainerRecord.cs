using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Engine.Logs;
using Orchestrator.Execution;
using Orchestrator.Keeping;

namespace Orchestrator.Engine.Containers;

public enum ContainerState
{
    Created,

    /// <summary>The engine has requested the start of the container, but does not know the result yet.</summary>
    Starting,
    Running,
    Ended,
}

/// <summary>The result of a container that has ended.</summary>
/// <param name="ExitCode">The exit code, or 128+n if signal n ended the process.</param>
/// <param name="Signal">The signal that ended the process, or 0.</param>
/// <param name="OomKilled">True if the kernel killed a process of the container because of its memory limit.</param>
/// <param name="FinishedAtUnixMs">The time of the end.</param>
/// <param name="Error">Set if the real exit code is unknown, because the machine restarted or the process that
/// supervises containers (`orc-runtime keeper`) was gone. The exit code is then -1, or 137 if the container was
/// killed.</param>
public sealed record ContainerExit(
    int ExitCode, int Signal, bool OomKilled, long FinishedAtUnixMs, string? Error = null)
{
    /// <summary>True if this engine has found the container without a keeper, as after a loss of power.</summary>
    [JsonIgnore]
    public bool IsLost { get; init; }
}

/// <summary>Identifies a process. The start time, in clock ticks since boot, distinguishes it from a later process with
/// the same pid.</summary>
public sealed record ProcessMark(int Pid, ulong StartTime);

/// <summary>The state of a container. It is saved in the container's directory, so that a restarted agent can read
/// it.</summary>
public sealed record ContainerRecord
{
    public required string Id { get; init; }
    public required string ImageDigest { get; init; }

    /// <summary>The platform of the image if it is for another processor than this machine's, and else null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ForeignPlatform { get; init; }
    public required ContainerState State { get; init; }
    public required int StopSignal { get; init; }

    /// <summary>Has the meaning of <see cref="ContainerOptions.StopGraceMs"/>.</summary>
    public long StopGraceMs { get; init; }
    public required long CreatedAtUnixMs { get; init; }
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>The names of all volumes that the container mounts.</summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <summary>The volumes that the container mounts read-only.</summary>
    public IReadOnlyList<string> ReadOnlyVolumes { get; init; } = [];

    /// <summary>The volumes that were created for this container alone. They are removed with it.</summary>
    public IReadOnlyList<string> OwnVolumes { get; init; } = [];
    public ContainerInput Input { get; init; }

    /// <summary>True if a shutdown has stopped the container, so that its exit code tells nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EndsWithMachine { get; init; }

    /// <summary>True if the container can be started again after a reboot.</summary>
    public bool IsKept { get; init; }

    /// <summary>True if the container gets only the CPU and disk time that no other program needs.</summary>
    public bool IsIdle { get; init; }

    /// <summary>True if neither the image nor the user sets HOME, so that it follows a command's user.</summary>
    public bool LacksHome { get; init; }

    /// <summary>True if neither the image nor the user sets TERM.</summary>
    public bool LacksTerm { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IsolationLevel Isolation { get; init; }

    /// <summary>The machine's id for the container's root during this run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public uint FirstId { get; init; }

    /// <summary>True if this run continues from a checkpoint.</summary>
    public bool IsRestored { get; init; }

    /// <summary>
    /// The size in bytes at which the log file is rotated. For this size and for the number of log files, 0 means the
    /// engine's default.
    /// </summary>
    public long LogBytesMax { get; init; }
    public int LogFilesMax { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LogDriver? LogDriver { get; init; }

    public long StartedAtUnixMs { get; init; }
    public ProcessMark? Process { get; init; }
    public ContainerExit? Exit { get; init; }

    /// <summary>The path of the files that the running program sees.</summary>
    internal string RootPath =>
        $"/proc/{Process?.Pid}/root{(Isolation == IsolationLevel.Sandbox ? IsolationMarks.SandboxRoot : "")}";

    /// <summary>Returns null if there is no record, or if a crash damaged it.</summary>
    internal static ContainerRecord? Load(string path)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(path), ContainerJson.Default.ContainerRecord);
        }
        catch (Exception e) when (e is JsonException or FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    internal void Save(string path)
    {
        var content = JsonSerializer.SerializeToUtf8Bytes(this, ContainerJson.Default.ContainerRecord);
        if (IsKept)
        {
            AtomicFile.Write(path, content);
            return;
        }
        // Do not flush this record to disk. Only a power failure could lose it, and that also ends the container, which
        // is not started again.
        AtomicFile.WriteUnflushed(path, content);
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
[JsonSerializable(typeof(ContainerRecord))]
[JsonSerializable(typeof(ContainerExit))]
internal sealed partial class ContainerJson : JsonSerializerContext;
