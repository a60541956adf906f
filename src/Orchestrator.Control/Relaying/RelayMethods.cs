using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Secrets;

namespace Orchestrator.Control.Relaying;

/// <summary>The methods by which clients work on nodes. The leader answers them.</summary>
internal static class RelayMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, NodeRelay relay, NodeLogins logins)
    {
        new BuildersEndpoint(relay, parts.Leader).Bind(api);
        new RelayedBuilds(relay, logins).Bind(api);
        new RelayedImages(relay, logins).Bind(api);
        new RelayedContainers(relay).Bind(api);
    }
}
