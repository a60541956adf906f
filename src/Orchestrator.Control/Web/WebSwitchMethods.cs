using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Web;

/// <summary>The methods that switch the HTTP API on and off.</summary>
internal static class WebSwitchMethods
{
    public static void Bind(MethodBinder api, ServerParts parts)
    {
        var web = new WebSwitch(parts.Store, parts.Proposals, parts.Identity, parts.Key);
        api.Unary<Nothing, WebStatus>("Api/GetWeb", (_, _, stop) => web.DescribeAsync(stop));
        api.Unary<WebListener, WebStatus>("Api/SetWeb", web.SetAsync);
    }
}
