using System.Text.RegularExpressions;
using Orchestrator.Outside;

namespace Orchestrator.Oci.Registry;

/// <summary>The repository of another registry, to which a request was redirected.</summary>
internal sealed partial record RedirectTarget(string Registry, string Repository)
{
    /// <summary>Returns null if the answer came from the same server, from no registry, or without the TLS of the
    /// first.</summary>
    public static RedirectTarget? Of(Uri asked, Uri answering)
    {
        if (OutsideClient.IsSameServer(asked, answering) || (asked.Scheme, answering.Scheme) is ("https", "http")
            || RepositoryPath().Match(answering.AbsolutePath) is not { Success: true } path)
            return null;
        var registry = answering.Authority == "registry-1.docker.io" ? ImageReference.DefaultRegistry : null;
        return new RedirectTarget(registry ?? answering.Authority, path.Groups[1].Value);
    }

    [GeneratedRegex("^/v2/([a-z0-9._/-]{1,255})/(?:manifests|blobs|tags)/[^/]+$")]
    private static partial Regex RepositoryPath();
}
