using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <param name="Image">The image.</param>
/// <param name="WasHere">True if the machine had the same image before the pull, so the pull changed nothing.</param>
internal sealed record PullResult(LocalImage Image, bool WasHere);
