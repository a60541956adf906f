using Grpc.Core;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Calls the cluster's API for one request.</summary>
internal sealed class ClusterCalls(Api.ApiClient api, CancellationToken left)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2), s_look = TimeSpan.FromMilliseconds(200);

    public Api.ApiClient Api => api;

    public CallOptions Options { get; } = new(deadline: DateTime.UtcNow + s_patience, cancellationToken: left);

    public static string IdOf(Service service) => SwarmNames.IdOf("service", service.Id);

    public static string NameOf(Service service) => SwarmNames.NameOf(service.Stack, service.Name, service.Spec);

    public static ServiceStatus Find(IReadOnlyList<ServiceStatus> all, string name) =>
        NameSearch.Find(all, name, status => IdOf(status.Service), status => NameOf(status.Service), "service");

    public async Task<IReadOnlyList<ServiceStatus>> ListServicesAsync() =>
        [.. (await api.ListServicesAsync(new(), Options))
            .Services.Where(s => s.Service is { Removing: false, Run: null })];

    public async Task<ServiceStatus> FindServiceAsync(string name) => Find(await ListServicesAsync(), name);

    public async Task<KnownStacks> ListStacksAsync() => new((await api.ListStacksAsync(new(), Options)).Stacks);

    // Ansible takes a node for no manager if this call fails, so a deployer gets the answer without the tokens.
    public async Task<GetClusterInfoResponse> ReadInfoWithTokensAsync()
    {
        try
        {
            return await api.GetClusterInfoAsync(new() { Tokens = true }, Options);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return await api.GetClusterInfoAsync(new(), Options);
        }
    }

    // A deployer has no right to secrets, but must be able to deploy those of a compose file.
    public async Task<IReadOnlyList<SecretStatus>> TryListSecretsAsync(SecretKind kind, string name)
    {
        try
        {
            return (await api.ListSecretsAsync(new() { Kind = kind, Name = name }, Options)).Secrets;
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.PermissionDenied or StatusCode.NotFound)
        {
            return [];
        }
    }

    public async Task<string> ReadTraefikModeAsync() =>
        (await api.GetClusterInfoAsync(new(), Options)).Settings?.TraefikLabels ?? "";

    public async Task<ApplyStackResponse> ApplyAsync(ApplyStackPartRequest part)
    {
        StackKeys.CheckStack(part.Spec.Name);
        return await api.ApplyStackPartAsync(new(part) { RequestId = $"{Guid.NewGuid()}" }, Options);
    }

    public async Task RemoveAsync(RemoveStackPartRequest part) =>
        await api.RemoveStackPartAsync(new(part) { RequestId = $"{Guid.NewGuid()}" }, Options);

    /// <summary>Waits for services that are being removed, because scripts remove the secrets and networks of a service
    /// while its replicas still stop.</summary>
    /// <param name="inUse">Swarm's words if a service that stays uses the object.</param>
    public async Task RemoveWhenReleasedAsync(StatusCode code, string inUse, Func<Task> remove)
    {
        var leaving = await ListLeavingAsync();
        try
        {
            await remove();
        }
        catch (RpcException e) when (leaving.Exists(id => e.Status.Detail.Contains(id, StringComparison.Ordinal)))
        {
            await AwaitRemovalAsync(leaving.FindAll(id => e.Status.Detail.Contains(id, StringComparison.Ordinal)));
            await RemoveWhenReleasedAsync(code, inUse, remove);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.FailedPrecondition or StatusCode.Aborted)
        {
            throw DockerException.OfSwarm(code, $"{inUse}: {e.Status.Detail}");
        }
    }

    public async Task AwaitRemovalAsync(IReadOnlyList<string> services)
    {
        while ((await ListLeavingAsync()).Intersect(services).Any())
            await Task.Delay(s_look, left);
    }

    public async Task<List<string>> ListLeavingAsync(string stack = "") =>
        [.. (await api.ListServicesAsync(new() { Stack = stack }, Options)).Services.Where(s => s.Service.Removing)
            .Select(s => s.Service.Id)];
}
