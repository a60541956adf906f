using System.Text;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;
using Orchestrator.Model.Routes;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>strip_prefix</c>, <c>rewrite</c> and <c>add_prefix</c>. The path stays encoded.</summary>
internal sealed class PathStep(RouteOptions options) : RouteStep
{
    private readonly RoutePattern? _pattern = RoutePattern.Create(options.Rewrite);

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        var path = options.AddPrefix + Rewrite(Strip(Encoding.Latin1.GetString(request.RawPath), edits), edits);
        edits.Target = [.. Encoding.Latin1.GetBytes(path), .. request.Query];
        // A change can make a dot segment, as "/api../x" without "/api" has.
        return LoosePath.Read(path) is null ? new(PathGuardStep.Refusal) : default;
    }

    private string Strip(string path, RouteEdits edits)
    {
        if (options.StripPrefix.FirstOrDefault(p => path.StartsWith(p, StringComparison.Ordinal)) is not { } prefix)
            return path;
        edits.RequestHeaders.Add(HeaderEdit.Set("X-Forwarded-Prefix", prefix));
        return Rooted(path[prefix.Length..]);
    }

    private string Rewrite(string path, RouteEdits edits)
    {
        var next = _pattern is null ? options.Rewrite?.To : _pattern.Replace(path);
        edits.RequestHeaders.Add(HeaderEdit.Set("X-Replaced-Path", next is null ? [] : Encoding.Latin1.GetBytes(path)));
        return Rooted(next ?? path);
    }

    private static string Rooted(string path) => path.StartsWith('/') ? path : "/" + path;
}
