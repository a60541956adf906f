using Grpc.Core;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Finds Swarm's words after the servers have refused a service because of another object.</summary>
internal static class ServiceConflicts
{
    public static async Task<DockerException> ExplainAsync(RpcException refusal, StackSpec part, ClusterCalls cluster)
    {
        var words = refusal.StatusCode switch
        {
            StatusCode.InvalidArgument => FindTakenPort(part, await cluster.ListServicesAsync()),
            StatusCode.FailedPrecondition => await FindMissingSecretAsync(part, cluster),
            _ => null,
        };
        return words is null ? DockerException.Of(refusal)!
            : DockerException.OfSwarm(StatusCode.InvalidArgument, $"{words}: {RiskLabel.Explain(refusal)}");
    }

    private static string? FindTakenPort(StackSpec part, IReadOnlyList<ServiceStatus> services) => (
        from other in services.Select(status => status.Service)
        where (other.Stack, other.Name) != (part.Name, part.Services[0].Name)
        from port in other.Spec.Ports
        where port is { Published: > 0, Mode: not PortMode.Host }
            && part.Services[0].Ports.Any(own => (own.Published, own.Protocol) == (port.Published, port.Protocol))
        select $"port '{port.Published}' is already in use by service '{ClusterCalls.NameOf(other)}'").FirstOrDefault();

    private static async Task<string?> FindMissingSecretAsync(StackSpec part, ClusterCalls cluster)
    {
        foreach (var secret in part.Secrets.Where(secret => secret.ExternalName.Length > 0))
            if (await cluster.TryListSecretsAsync(secret.Kind, secret.ExternalName) is [])
                return $"{SecretRules.Name(secret.Kind)} not found: {secret.ExternalName}";
        return null;
    }
}
