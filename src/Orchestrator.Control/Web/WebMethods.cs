using Orchestrator.Control.Roles;
using Orchestrator.Model;

namespace Orchestrator.Control.Web;

/// <summary>The rows of the table of methods that the HTTP API offers.</summary>
public static class WebMethods
{
    public static IEnumerable<WebMethod> All => MethodTable.Rows.Where(row => row.IsForPeople)
        .Select(row => new WebMethod { Name = row.Name, Needs = row.Needs, OnlyReads = row.Action is null });
}
