using System.Net;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>allow</c>.</summary>
internal sealed class AllowStep(IEnumerable<string> allowed) : RouteStep
{
    private static readonly OwnAnswer s_refusal = OwnAnswer.Because(403, "this address may not use the route");

    private readonly IPNetwork[] _networks =
        [.. allowed.Select(text => IPNetwork.Parse(text.Contains('/') ? text : text + WholeOf(text)))];

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        // A file cannot list the addresses that the containers of its previews get.
        if (edits.Forwarding.Preview is not null)
            return default;
        foreach (var network in _networks)
            if (edits.Client is { } client && network.Contains(client))
                return default;
        return new(s_refusal);
    }

    private static string WholeOf(string address) => address.Contains(':') ? "/128" : "/32";
}
