using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Gives the cluster's objects the names and ids that Docker's tools expect.</summary>
internal static class SwarmNames
{
    public const string StackLabel = "com.docker.stack.namespace", TaskLabel = "com.docker.swarm.task.id";

    /// <summary>Marks a service from `docker service create`, which gets a stack of its own.</summary>
    public const string AloneLabel = "orc.docker.standalone";

    private const int IdLength = 25;

    public static string IdOf(string kind, string id) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{kind}:{id}")))[..IdLength];

    public static string NameOf(string stack, string service, ServiceSpec spec) =>
        IsAlone(stack, spec) ? service : $"{stack}_{service}";

    // The label is not enough, because a service could otherwise take the name of one in another stack.
    public static bool IsAlone(string stack, ServiceSpec spec) =>
        spec.Labels.ContainsKey(AloneLabel) && StackFor(spec.Name) == stack;

    public static string StackFor(string service) => service.ToLowerInvariant().Replace('.', '-');
}
