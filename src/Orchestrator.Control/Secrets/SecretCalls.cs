using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Secrets;

/// <summary>Manages the cluster's own secrets and configs, and lists those of stacks.</summary>
internal sealed class SecretCalls(
    ReplicatedStore store, Proposals proposals, Func<DataKey> key, RegistryOptions registries)
{
    public ListSecretsResponse List(ClusterState state, ListSecretsRequest request)
    {
        var listed = state.Stacks.Values.SelectMany(s => s.Spec.Secrets).Select(s => s.Version).ToHashSet(StringComparer.Ordinal);
        var isNamed = request.Name.Length > 0;
        bool IsMeant(Secret secret) => isNamed
            ? NameOf(secret) == request.Name
                && (secret.Newest || secret.Lasting || (secret.Stack.Length > 0 && listed.Contains(secret.Version)))
            : secret.Newest || secret.Lasting || listed.Contains(secret.Version)
                || SecretUsers.OfVersion(state, secret).Any();
        var found = state.Secrets.Values.Where(secret => secret.Kind == request.Kind && IsMeant(secret))
            .OrderBy(s => s.Stack, StringComparer.Ordinal).ThenBy(s => s.Name, StringComparer.Ordinal).ToList();
        return isNamed && found.Count == 0
            ? throw Refusals.NotFound(
                $"{SecretRules.Name(request.Kind)} {request.Name}: the cluster has no secret or config of this "
                + $"name{InStacks(state, request, listed)}")
            : new ListSecretsResponse { Secrets = { found.Select(s => StatusOf(state, s, isNamed)) } };
    }

    private static string NameOf(Secret secret) => secret.Stack.Length == 0 ? secret.Name : $"{secret.Stack}/{secret.Name}";

    private static string InStacks(ClusterState state, ListSecretsRequest request, HashSet<string> listed) =>
        string.Join(" or ", state.Secrets.Values.Where(s => s.Kind == request.Kind && s.Name == request.Name && listed.Contains(s.Version)).Select(NameOf).Order(StringComparer.Ordinal))
            is { Length: > 0 } names ? $"; did you mean {names}?" : "";

    public async Task<CreateSecretResponse> CreateAsync(
        CreateSecretRequest request, Caller caller, CancellationToken cancellation)
    {
        CheckOwner(request.Kind, request.Name, caller);
        if (request.Kind == SecretKind.Login)
            request.Name = ImageReference.NormalRegistry(request.Name);
        var name = $"{SecretRules.Name(request.Kind)} {request.Name}";
        if (SecretRules.NameError(request.Kind, request.Name) is { } misnamed)
            throw Refusals.Invalid($"{name}: {misnamed}");
        if (SecretRules.ContentError(request.Kind, request.Content.Span, request.Template) is { } error)
            throw Refusals.Invalid($"{name}: {error}");
        if (request is { Kind: SecretKind.Secret, Replace: true })
            CheckReplacement(request);
        if (request.Kind == SecretKind.Login)
            await RegistryLogins.CheckAsync(registries, request, cancellation);
        var secret = key().Seal(request.Kind, "", request.Name, request.Content.Span, request.Template);
        secret.Labels.Add(request.Labels);
        var put = new PutSecret { Secret = secret, Replace = request.Replace };
        var change = new Change { Operations = { new Operation { PutSecret = put } } };
        var passed = await proposals.PassAsync(change, caller.Actor, Consent.None, cancellation);
        if (passed.Result.Refusal is { } refusal)
            throw Refusals.Of(refusal);
        string[] ofEmpty = request.Kind == SecretKind.Secret && SecretContents.IsBlank(request.Content.Span)
            ? [$"{name} is empty; check the command or the file that gives its content"] : [];
        return new CreateSecretResponse
        {
            Secret = Shown(secret), Warnings = { passed.Warnings, ofEmpty, DescribeOutdated(store.State, secret) },
        };
    }

    private static IEnumerable<string> DescribeOutdated(ClusterState state, Secret newest) =>
        from old in state.Secrets.Values
        where (old.Kind, old.Stack, old.Name) == (newest.Kind, "", newest.Name) && old.Version != newest.Version
        from service in SecretUsers.OfVersion(state, old)
        group service by state.Services[service].Stack into users
        let isFollowing = state.Sources.Values.Any(source => source.FindStack(users.Key)?.Owned == true)
        select $"stack {users.Key} keeps the old content until "
            + (isFollowing ? $"its next commit, or `orc git deploy {users.Key}`" : "its next apply");

    public async Task<RemoveSecretResponse> RemoveAsync(
        RemoveSecretRequest request, Caller caller, CancellationToken cancellation)
    {
        CheckOwner(request.Kind, request.Name, caller);
        if (request.Kind == SecretKind.Secret && request.Name.Split('/') is [[_, ..] stack, var own])
        {
            var remove = new RemoveSecret { Stack = stack, Name = own };
            await ProposeAsync(new Operation { RemoveSecret = remove }, caller, cancellation);
            return new RemoveSecretResponse();
        }
        if (request.Kind == SecretKind.Secret && OwnSecret.Find(store.State, request.Name) is { Ending: not "" } use)
            throw Refusals.Precondition($"secret {request.Name} is needed for {use.User}; {use.Ending}");
        var logins = request.Kind == SecretKind.Login ? RegistryLogins.For(store.State, request.Name) : [];
        foreach (var name in logins.Select(login => login.Name).DefaultIfEmpty(request.Name))
            await ProposeAsync(
                new() { RemoveSecret = new() { Kind = request.Kind, Name = name } }, caller, cancellation);
        return new RemoveSecretResponse();
    }

    // The servers themselves use these secrets. For example, the password of backups opens the whole cluster.
    private void CheckOwner(SecretKind kind, string name, Caller caller)
    {
        if (kind is not (SecretKind.Secret or SecretKind.Config) || OwnSecret.IsReserved(name)
            || OwnSecret.Find(store.State, name) is not null)
            caller.Need(Right.Own, Rights.Cluster);
    }

    private void CheckReplacement(CreateSecretRequest request)
    {
        if (OwnSecret.Find(store.State, request.Name) is { IsSetElsewhere: true } use)
            throw Refusals.Precondition($"secret {request.Name} belongs to {use.User}; change it there");
        if (request.Name != store.State.Cluster?.Web?.Certificate)
            return;
        try
        {
            PemChain.Parse(request.Content.ToStringUtf8()).Dispose();
        }
        catch (CryptographicException e)
        {
            throw Refusals.Invalid($"secret {request.Name}: the dashboard uses it, but {e.Message}");
        }
    }

    private async Task ProposeAsync(Operation operation, Caller caller, CancellationToken cancellation)
    {
        if ((await proposals.ProposeAsync(operation, "", caller.Actor, cancellation)).Refusal is { } refusal)
            throw Refusals.Of(refusal);
    }

    private SecretStatus StatusOf(ClusterState state, Secret secret, bool whole)
    {
        var status = new SecretStatus { Secret = Shown(secret), UsedBy = { SecretUsers.OfVersion(state, secret) } };
        if (secret is { Kind: SecretKind.Secret, Stack: "" } && OwnSecret.Find(state, secret.Name) is { } use)
            (status.ClusterUse, status.IsSetElsewhere) = (use.User, use.IsSetElsewhere);
        if (whole && secret.Kind == SecretKind.Config && key().Open(secret) is { } content)
            status.Content = UnsafeByteOperations.UnsafeWrap(content);
        return status;
    }

    private static Secret Shown(Secret secret)
    {
        var shown = secret.Clone();
        shown.Sealed = ByteString.Empty;
        return shown;
    }
}
