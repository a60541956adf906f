using System.Text.Json.Serialization;

namespace Orchestrator.Cli.Migrating;

/// <summary>A volume, a directory or a file of a Docker host.</summary>
/// <param name="Machine">The Docker host.</param>
/// <param name="Source">The volume's name or the absolute path there.</param>
/// <param name="Node">The node of the cluster that gets a volume or a directory.</param>
/// <param name="Target">The name or the path in the cluster. A project file has a relative path.</param>
/// <param name="Copy">Null if the user must decide.</param>
/// <param name="Services">The services that mount it.</param>
internal sealed record PlannedData(
    string Machine, string Source, string Node, string Target, bool? Copy, bool IsWritable,
    IReadOnlyList<string> Services)
{
    /// <summary>Identifies the content that a project file had at the time of the review.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FileHash { get; init; }

    /// <summary>True for a volume or a directory that is copied to a node.</summary>
    [JsonIgnore]
    public bool GoesToNode => Copy == true && FileHash is null;

    [JsonIgnore]
    public string Place => $"{Target} on {Node}";
}
