using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Volumes;

/// <summary>The record of a volume, which is saved as volume.json in the volume's directory. Volumes of early releases
/// have no such file.</summary>
/// <param name="CreatedAtUnixMs">The time at which the volume was created.</param>
/// <param name="Labels">The labels that the user gave to the volume.</param>
/// <param name="Anonymous">True if the volume was created for one container, without a name.</param>
/// <param name="Unfilled">True if the volume was created without a container. The first container that mounts it then
/// fills it with files of its image.</param>
/// <param name="Source">The file system that is mounted in the volume, such as an NFS share. Null means that the files
/// are in the volume's own directory.</param>
/// <param name="OfCluster">True if the volume was created for a replica of the cluster. A later replica may need it, so
/// `orc volume prune` on this machine keeps it.</param>
/// <param name="Arrival">The name of the copy if the data was received from another node or a backup. Null means that
/// the data was created on this machine.</param>
public sealed record VolumeInfo(
    long CreatedAtUnixMs, IReadOnlyDictionary<string, string> Labels, bool Anonymous = false, bool Unfilled = false, VolumeSource? Source = null, bool OfCluster = false, string? Arrival = null)
{
    /// <summary>The identity of the data, or null if the cluster has given it none yet.</summary>
    public DataStamp? Stamp { get; init; }

    /// <summary>True for a clone without a standby. Outside the pool, it would need room for all its blocks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StaysInPool { get; init; }

    /// <summary>The time at which the files of the image were complete. It is 0 if that is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long FilledAtUnixMs { get; init; }

    private const string FileName = "volume.json";

    internal static VolumeInfo Load(string directory)
    {
        try
        {
            return JsonSerializer.Deserialize(
                File.ReadAllBytes(Path.Combine(directory, FileName)), VolumeJson.Default.VolumeInfo)
                is { Labels: not null } whole ? whole : Unknown(directory);
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            return Unknown(directory);
        }
    }

    internal void Save(string directory) =>
        AtomicFile.Write(
            Path.Combine(directory, FileName),
            JsonSerializer.SerializeToUtf8Bytes(this, VolumeJson.Default.VolumeInfo));

    private static VolumeInfo Unknown(string directory) =>
        new(new DateTimeOffset(Directory.GetCreationTimeUtc(directory)).ToUnixTimeMilliseconds(), new Dictionary<string, string>());
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(VolumeInfo))]
[JsonSerializable(typeof(PathRecord))]
[JsonSerializable(typeof(DeliveryRecord))]
[JsonSerializable(typeof(ReplacedRecord))]
internal sealed partial class VolumeJson : JsonSerializerContext;
