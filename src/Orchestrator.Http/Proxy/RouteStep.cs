namespace Orchestrator.Http.Proxy;

/// <summary>An option of a route. It sees each request in the form of HTTP/1.1, whatever the client speaks.</summary>
internal abstract class RouteStep
{
    /// <summary>Records changes in <paramref name="edits"/>.</summary>
    /// <returns>The response that ends the request, or null for the next step.</returns>
    public abstract ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits);
}
