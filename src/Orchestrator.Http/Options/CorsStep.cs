using System.Text;
using Google.Protobuf.Collections;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>cors</c>. It precedes authentication, because a preflight has no credentials.</summary>
internal sealed class CorsStep(CorsPolicy policy) : RouteStep
{
    private const string Prefix = "Access-Control-";

    private static readonly HeaderEdit s_vary = HeaderEdit.Append("Vary", "Origin");

    private readonly HashSet<string> _origins = new(policy.Origins, StringComparer.OrdinalIgnoreCase);
    private readonly HeaderEdit[] _credentials = Optional("Allow-Credentials", policy.Credentials ? ["true"] : []);
    private readonly HeaderEdit[] _exposed = Optional("Expose-Headers", policy.Expose);

    private readonly OwnAnswer _preflight = new(200, [],
    [
        .. Optional("Allow-Methods", policy.Methods), .. Optional("Allow-Headers", policy.Headers),
        .. Optional("Max-Age", policy.MaxAgeMs > 0 ? [$"{policy.MaxAgeMs / 1000}"] : []),
    ]);

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        var origin = Encoding.Latin1.GetString(request.Head.Value("origin"u8));
        var allowed = _origins.Contains(origin) ? origin : _origins.Contains("*") ? "*" : "";
        edits.ResponseHeaders.Add(HeaderEdit.Set(Prefix + "Allow-Origin", allowed), s_vary);
        edits.ResponseHeaders.Add(_credentials);
        if (origin.Length > 0 && request.Head.Method.SequenceEqual("OPTIONS"u8)
            && !request.Head.Value("access-control-request-method"u8).IsEmpty)
            return new(_preflight);
        edits.ResponseHeaders.Add(_exposed);
        return default;
    }

    private static HeaderEdit[] Optional(string name, RepeatedField<string> values) =>
        values.Count == 0 ? [] : [HeaderEdit.Set(Prefix + name, string.Join(',', values))];
}
