using Orchestrator.Control.Calls;
using Orchestrator.Control.Roles;

namespace Orchestrator.Control.Hosting;

/// <summary>The methods of the API, and the two checks that each call of a user passes first.</summary>
internal sealed record ApiHandlers(MethodBinder Methods, LoginCheck Logins, CallGuard Guard);
