
namespace Orchestrator.Control.Roles;

/// <summary>The kinds of callers that a method admits.</summary>
[Flags]
internal enum Admitted
{
    Nobody = 0,
    Servers = 1,
    Agents = 2,

    /// <summary>Nodes whose certificates have expired.</summary>
    FormerAgents = 4,

    /// <summary>Context files with a certificate. They have all rights.</summary>
    Contexts = 8,

    /// <summary>Sessions and tokens, which also need the right of the method.</summary>
    Logins = 16,
    Strangers = 32,
    People = Contexts | Logins,
}
