namespace Orchestrator.Cli.Migrating;

/// <summary>An image that no registry has.</summary>
/// <param name="Id">The image's id on the Docker host.</param>
/// <param name="Name">The name that it gets on the node.</param>
internal sealed record PlannedImage(string Machine, string Id, string Node, string Name);
