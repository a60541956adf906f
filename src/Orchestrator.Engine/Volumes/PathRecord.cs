using System.Text.Json;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Volumes;

/// <summary>The record of a directory that replicas mount by its path.</summary>
/// <param name="Path">The path of the directory.</param>
/// <param name="Inode">Identifies the directory, so that an empty one in its place is noticed. It is 0 while the first
/// files arrive, and for a single file.</param>
/// <param name="CreatedAtUnixMs">The time at which the record was created.</param>
/// <param name="Arrival">Has the meaning of <see cref="VolumeInfo.Arrival"/>.</param>
public sealed record PathRecord(string Path, ulong Inode, long CreatedAtUnixMs, string? Arrival = null)
{
    /// <summary>Has the meaning of <see cref="VolumeInfo.Stamp"/>.</summary>
    public DataStamp? Stamp { get; init; }

    /// <summary>Returns null if the file is missing or damaged.</summary>
    internal static PathRecord? Load(string file)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(file), VolumeJson.Default.PathRecord) is
            { Path: not null } record ? record : null;
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            return null;
        }
    }

    internal void Save(string file) =>
        AtomicFile.Write(file, JsonSerializer.SerializeToUtf8Bytes(this, VolumeJson.Default.PathRecord));
}
