using Orchestrator.Model.Standbys;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>Volumes that one node copies together, so that they show the same moment.</summary>
/// <param name="Owner">The node that has the volumes.</param>
/// <param name="Target">The node on which the preview gets them, unless the standby clones them.</param>
/// <param name="Group">Their group, if the preview can run on its standby. Otherwise it is null.</param>
public sealed record CopyStep(Node Owner, IReadOnlyList<CopySource> Sources, Node Target, StandbyGroup? Group);
