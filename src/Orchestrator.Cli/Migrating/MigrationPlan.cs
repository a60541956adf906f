using System.Text.Json.Serialization;

namespace Orchestrator.Cli.Migrating;

/// <summary>What the move of one stack copies. Users may edit its file.</summary>
/// <param name="Settings">Identifies the stack's settings in Docker at the time of the review.</param>
internal sealed record MigrationPlan(
    int Format, string Settings, IReadOnlyList<PlannedData> Data, IReadOnlyList<PlannedImage> Images)
{
    public const int PresentFormat = 1;
    public const string FileName = "migration.json";
}

/// <summary>A volume, a directory or a file of a Docker host.</summary>
/// <param name="Machine">The Docker host.</param>
/// <param name="Source">The volume's name or the absolute path there.</param>
/// <param name="Node">The node of the cluster that gets a volume or a directory.</param>
/// <param name="Target">The name or the path in the cluster. A file has its path in the stack's directory.</param>
/// <param name="Copy">Null if the user must decide.</param>
/// <param name="Services">The services that mount it.</param>
internal sealed record PlannedData(
    string Machine, string Source, string Node, string Target, bool? Copy, bool IsWritable,
    IReadOnlyList<string> Services)
{
    /// <summary>Identifies the content that a file had at the time of the review. Only files have it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FileHash { get; init; }

    /// <summary>True for a volume or a directory that is copied to a node.</summary>
    [JsonIgnore]
    public bool GoesToNode => Copy == true && FileHash is null;

    [JsonIgnore]
    public string Place => $"{Target} on {Node}";
}

/// <summary>An image that no registry has.</summary>
/// <param name="Id">The image's id on the Docker host.</param>
/// <param name="Name">The name that it gets on the node.</param>
internal sealed record PlannedImage(string Machine, string Id, string Node, string Name);
