using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Keeping;
using Orchestrator.Oci.Runtime;

namespace Orchestrator.Runtime.Containers;

/// <summary>
/// The content of state.json. Later commands, such as <c>kill</c>, find the container's process and cgroup there.
/// </summary>
public sealed record ContainerRecord
{
    public required string Id { get; init; }
    public required string Bundle { get; init; }
    public required string CgroupPath { get; init; }
    public required long CreatedAtUnixMs { get; init; }

    /// <summary>The pid of the container's first process; 0 until that process exists.</summary>
    public int Pid { get; init; }

    /// <summary>
    /// The time when the process started, in clock ticks since boot. It distinguishes the process from a later one with
    /// the same pid.
    /// </summary>
    public ulong StartTime { get; init; }

    /// <summary>
    /// The settings with which the keeper, the process that supervises containers, runs this container. Null if the
    /// container was started on the command line.
    /// </summary>
    public KeptRecord? Kept { get; init; }

    /// <exception cref="JsonException">The text is not a valid record.</exception>
    public static ContainerRecord Parse(ReadOnlySpan<byte> json) => ConfigReader.Parse(json, Read);

    public byte[] ToJson()
    {
        var text = new ArrayBufferWriter<byte>(512);
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteString("id"u8, Id);
            json.WriteString("bundle"u8, Bundle);
            json.WriteString("cgroupPath"u8, CgroupPath);
            json.WriteNumber("createdAtUnixMs"u8, CreatedAtUnixMs);
            json.WriteNumber("pid"u8, Pid);
            json.WriteNumber("startTime"u8, StartTime);
            Kept?.Write(json);
            json.WriteEndObject();
        }
        return text.WrittenSpan.ToArray();
    }

    private static ContainerRecord Read(ref ConfigReader json)
    {
        var record = new ContainerRecord { Id = "", Bundle = "", CgroupPath = "", CreatedAtUnixMs = 0 };
        for (json.Enter(); json.Next(out var name);)
        {
            switch (name)
            {
                case "id": record = record with { Id = json.Text() }; break;
                case "bundle": record = record with { Bundle = json.Text() }; break;
                case "cgroupPath": record = record with { CgroupPath = json.Text() }; break;
                case "createdAtUnixMs": record = record with { CreatedAtUnixMs = json.Number<long>() }; break;
                case "pid": record = record with { Pid = json.Number<int>() }; break;
                case "startTime": record = record with { StartTime = json.Number<ulong>() }; break;
                case "kept": record = record with { Kept = json.OrNull(KeptRecord.Read) }; break;
                default: json.Skip(); break;
            }
        }
        return record;
    }
}

/// <summary>
/// The settings by which a keeper (<c>orc-runtime keeper</c>) supervises a container. They are stored on disk, so that
/// a new keeper can continue after the old one was killed.
/// </summary>
public sealed record KeptRecord(string Log, long LogBytesMax, int LogFilesMax, int Input)
{
    public long LeaseMs { get; init; }

    public long GraceMs { get; init; }

    public int StopSignal { get; init; }

    public static KeptRecord Of(StartRequest request) =>
        new(request.Log, request.LogBytesMax, request.LogFilesMax, (int)request.Input)
        {
            LeaseMs = request.LeaseMs, GraceMs = request.GraceMs, StopSignal = request.StopSignal,
        };

    internal static KeptRecord Read(ref ConfigReader json)
    {
        var kept = new KeptRecord("", 0, 0, 0);
        for (json.Enter(); json.Next(out var name);)
        {
            switch (name)
            {
                case "log": kept = kept with { Log = json.Text() }; break;
                case "logBytesMax": kept = kept with { LogBytesMax = json.Number<long>() }; break;
                case "logFilesMax": kept = kept with { LogFilesMax = json.Number<int>() }; break;
                case "input": kept = kept with { Input = json.Number<int>() }; break;
                case "leaseMs": kept = kept with { LeaseMs = json.Number<long>() }; break;
                case "graceMs": kept = kept with { GraceMs = json.Number<long>() }; break;
                case "stopSignal": kept = kept with { StopSignal = json.Number<int>() }; break;
                default: json.Skip(); break;
            }
        }
        return kept;
    }

    internal void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject("kept"u8);
        json.WriteString("log"u8, Log);
        json.WriteNumber("logBytesMax"u8, LogBytesMax);
        json.WriteNumber("logFilesMax"u8, LogFilesMax);
        json.WriteNumber("input"u8, Input);
        if (LeaseMs > 0)
        {
            json.WriteNumber("leaseMs"u8, LeaseMs);
            json.WriteNumber("graceMs"u8, GraceMs);
            json.WriteNumber("stopSignal"u8, StopSignal);
        }
        json.WriteEndObject();
    }

    public StartRequest ToRequest(string id, string bundle) =>
        new(id, bundle, Log, LogBytesMax, LogFilesMax, (InputMode)Input) { LeaseMs = LeaseMs, GraceMs = GraceMs, StopSignal = StopSignal };
}

/// <summary>
/// The content of exit.json. If a signal ended the process, the exit code is 128 plus the number of the signal. It is
/// -1 if the container ended while no process supervised it.
/// </summary>
public sealed record ExitRecord(int ExitCode, int Signal, bool OomKilled, long FinishedAtUnixMs);

/// <summary>
/// The output of <c>state</c> and <c>list</c>: the fields of the OCI specification, those of runc, and how the
/// container ended.
/// </summary>
public sealed record StateReport
{
    public string OciVersion { get; init; } = "1.2.0";
    public required string Id { get; init; }
    public required int Pid { get; init; }
    public required string Status { get; init; }
    public required string Bundle { get; init; }
    public required string Rootfs { get; init; }

    /// <summary>The time of creation in ISO 8601, for example 2026-01-31T12:00:00.1234567Z.</summary>
    public required string Created { get; init; }
    public required IReadOnlyDictionary<string, string> Annotations { get; init; }
    public string Owner { get; init; } = "root";
    public required long CreatedAtUnixMs { get; init; }
    public ExitRecord? Exit { get; init; }
}

/// <summary>The container's state as the OCI specification defines it. Hooks read it as JSON on stdin.</summary>
public sealed record HookState
{
    public string OciVersion { get; init; } = "1.2.0";
    public required string Id { get; init; }
    public required string Status { get; init; }
    public required int Pid { get; init; }
    public required string Bundle { get; init; }
    public required IReadOnlyDictionary<string, string> Annotations { get; init; }
}

/// <summary>
/// The message to a seccomp agent, a program that decides about a container's system calls. The descriptor of the
/// seccomp filter is sent with it.
/// </summary>
public sealed record ContainerProcessState
{
    public string OciVersion { get; init; } = "1.2.0";
    public IReadOnlyList<string> Fds { get; init; } = ["seccompFd"];
    public required int Pid { get; init; }
    public string? Metadata { get; init; }
    public required HookState State { get; init; }
}

public sealed record LogEntry(string Level, string Msg, string Time);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ExitRecord))]
[JsonSerializable(typeof(StateReport))]
[JsonSerializable(typeof(StateReport[]))]
[JsonSerializable(typeof(HookState))]
[JsonSerializable(typeof(ContainerProcessState))]
[JsonSerializable(typeof(LogEntry))]
[JsonSerializable(typeof(RuntimeEvent))]
[JsonSerializable(typeof(int[]))]
internal sealed partial class ContainerJson : JsonSerializerContext;
