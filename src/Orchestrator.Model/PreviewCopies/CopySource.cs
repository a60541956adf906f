namespace Orchestrator.Model.PreviewCopies;

/// <summary>The files of the parent that a volume of the preview gets.</summary>
public sealed record CopySource(PreviewVolume Wanted, VolumeCopy Copy);
