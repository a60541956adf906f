namespace Orchestrator.Simulation.Bugs;

/// <summary>A broken rule that the simulator must notice.</summary>
/// <param name="Finder">The name of the class that must report the bug.</param>
/// <param name="Seed">The seed that has found the bug. If a change moves the bug, the search goes on from here.</param>
internal sealed record PlantedBug(string Name, Func<Rules> Rules, string Finder, ulong Seed);
