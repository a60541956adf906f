namespace Orchestrator.Model.Checks;

/// <summary>The outcome of an apply's edits in one writable path of the project.</summary>
/// <param name="Version">Tells these edits from later ones.</param>
/// <param name="Stuck">The sentences about edits that do not arrive.</param>
public sealed record PathEdits(string Path, string Version, IReadOnlyList<string> Stuck);
