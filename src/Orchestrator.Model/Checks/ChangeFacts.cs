using Orchestrator.Model.Findings;
using Orchestrator.Model.Placement;

namespace Orchestrator.Model.Checks;

/// <summary>The facts about a change that only the client or the nodes know.</summary>
public sealed record ChangeFacts
{
    /// <summary>Joins the name of a volume and a path within it, for a survey of that part alone.</summary>
    public const string PartSeparator = "//";

    public static ChangeFacts None { get; } = new ChangeFacts();

    /// <summary>The notes that have come up while images, ports, secrets and files were resolved.</summary>
    public IReadOnlyList<ChangeFinding> Remarks { get; init; } = [];

    public IReadOnlyList<UnsetVariable> Unset { get; init; } = [];

    /// <summary>The places of the variables that are set, but empty.</summary>
    public IReadOnlyList<UnsetVariable> Empty { get; init; } = [];

    /// <summary>The services whose labels for Traefik make no routes, because they have routes of their own.</summary>
    public IReadOnlyList<string> IgnoredLabels { get; init; } = [];

    /// <summary>True if only the name of the project's directory has chosen the stack.</summary>
    public bool IsNamedByDirectory { get; init; }

    /// <summary>The compose files that have named the stack. It is empty if a flag or a variable has.</summary>
    public string NamedBy { get; init; } = "";

    /// <summary>The secrets, configs and files that would become cipher text, such as "secret password".</summary>
    public IReadOnlyList<string> CipherTexts { get; init; } = [];

    /// <summary>The secrets that are new and empty, and all secrets and configs whose content becomes empty.</summary>
    public IReadOnlyList<SecretSpec> EmptyContents { get; init; } = [];

    /// <summary>True if a rollback also brings the data of its programs.</summary>
    public bool RestoresData { get; init; }

    public IReadOnlyList<PathEdits> Edits { get; init; } = [];

    /// <summary>Returns what a node has in a volume, by the volume's name and the node's id. It returns null if the
    /// node has not answered.</summary>
    public Func<string, string, DataSurvey?> Survey { get; init; } = (_, _) => null;

    /// <summary>Returns the size of a volume on a node, or the node's room for it. It returns null if the node has not
    /// answered.</summary>
    public Func<string, string, VolumeRoom?> Room { get; init; } = (_, _) => null;

    internal bool IsEmpty(string volume, VolumeCopy copy) => Survey(volume, copy.NodeId)?.IsEmpty == true;

    internal bool IsUnchanged(string volume, VolumeCopy copy) => Survey(volume, copy.NodeId)?.IsUnchanged == true;

    /// <summary>Returns whether the node has answered that it has no such directory, or an empty one.</summary>
    internal bool HasNoFiles(string volume, string nodeId) =>
        Survey(volume, nodeId) is { IsEmpty: true } or { IsMissing: true };

    internal bool HasFiles(string volume, string nodeId) =>
        Survey(volume, nodeId) is { IsEmpty: false, IsMissing: false };
}
