namespace Orchestrator.Tests.Http;

/// <summary>An accepted difference between nginx and the node.</summary>
/// <param name="Request">The name of the <see cref="ComparedRequest"/>.</param>
/// <param name="Nginx">The lines that only the exchange through nginx has.</param>
/// <param name="Node">The lines that only the exchange through the node has.</param>
/// <param name="Reason">The reason for the difference.</param>
internal sealed record KnownDifference(string Request, string Nginx, string Node, string Reason);
