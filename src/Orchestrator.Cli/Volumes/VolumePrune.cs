namespace Orchestrator.Cli.Volumes;

/// <summary>Says what a prune does with the cluster's unused volumes.</summary>
/// <param name="Removes">False if it only lists them.</param>
/// <param name="WithNamed">False means only anonymous volumes, as in Docker.</param>
/// <param name="Accepted">The risks that the user has accepted.</param>
internal sealed record VolumePrune(bool Removes, bool WithNamed, IReadOnlyList<string> Accepted);
