using Orchestrator.Engine.Building.Layers;

namespace Orchestrator.Engine.Building.Caching;

/// <summary>Does the work of a step, and returns a new directory with its layer, or null if the step changed no files.
/// The caller owns the directory.</summary>
internal delegate Task<string?> LayerWork(IProgress<StepOutput> output, CancellationToken cancellation);
