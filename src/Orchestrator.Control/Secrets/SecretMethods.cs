using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Secrets;

/// <summary>The methods for secrets and configs, and for the key that encrypts them.</summary>
internal static class SecretMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, RegistryOptions registries)
    {
        var secrets = new SecretCalls(parts.Store, parts.Proposals, parts.Key, registries);
        var clusterLock = new ClusterLock(parts.HeldKey, parts.Identity, parts.Store, parts.Proposals);
        var rotation = new KeyRotation(parts.HeldKey, clusterLock, parts.Store, parts.Proposals);
        api.Read<ListSecretsRequest, ListSecretsResponse>("Api/ListSecrets", secrets.List);
        api.Unary<CreateSecretRequest, CreateSecretResponse>("Api/CreateSecret", secrets.CreateAsync);
        api.Unary<RemoveSecretRequest, RemoveSecretResponse>("Api/RemoveSecret", secrets.RemoveAsync);
        api.Unary<LockClusterRequest, LockClusterResponse>(
            "Api/LockCluster", (request, caller, stop) => clusterLock.LockAsync(request.Verb, caller, stop));
        api.Unary<UnlockClusterRequest, UnlockClusterResponse>(
            "Api/UnlockCluster", (request, _, stop) => clusterLock.UnlockAsync(request.UnlockKey, stop));
        api.Unary<RotateDataKeyRequest, RotateDataKeyResponse>("Api/RotateDataKey", rotation.RotateAsync);
    }
}
