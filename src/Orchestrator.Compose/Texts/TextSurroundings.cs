using Orchestrator.Model;

namespace Orchestrator.Compose.Texts;

/// <summary>The facts of the cluster that the loading of a text needs.</summary>
/// <param name="Export">The caller's export of the stack, or null if the stack is new.</param>
public sealed record TextSurroundings(StackHome Home, string TraefikLabels, Lazy<string?> Export);
