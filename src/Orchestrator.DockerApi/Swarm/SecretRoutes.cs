using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Serves the secrets or the configs of the cluster and of its stacks.</summary>
internal sealed class SecretRoutes(SwarmAccess swarm, SecretKind kind)
{
    private readonly string _word = SecretRules.Name(kind);

    public IEnumerable<ApiRoute> All =>
    [
        swarm.Route($"GET /{_word}s", ListAsync), swarm.Route($"GET /{_word}s/*", InspectAsync),
        swarm.Route($"POST /{_word}s/create", CreateAsync), swarm.Route($"POST /{_word}s/*/update", UpdateAsync),
        swarm.Route($"DELETE /{_word}s/*", RemoveAsync),
    ];

    private string IdOf(SwarmSecret secret) => SwarmNames.IdOf(_word, secret.Name);

    private async Task<IReadOnlyList<SwarmSecret>> ReadAsync(ClusterCalls cluster) =>
    [
        .. from stack in (await cluster.ListStacksAsync()).All
           from secret in stack.Spec.Secrets
           where secret.Kind == kind && secret.ExternalName.Length == 0
           select SwarmSecret.Of(stack, secret),
        .. (await TryListAsync(cluster, "")).Select(status => status.Secret)
            .Where(secret => secret is { Stack: "", Newest: true }).Select(SwarmSecret.Of),
    ];

    // A deployer has no right to secrets, but must be able to deploy those of a compose file.
    private async Task<IReadOnlyList<SecretStatus>> TryListAsync(ClusterCalls cluster, string name)
    {
        try
        {
            return (await cluster.Api.ListSecretsAsync(new() { Kind = kind, Name = name }, cluster.Options)).Secrets;
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.PermissionDenied or StatusCode.NotFound)
        {
            return [];
        }
    }

    private async Task<SwarmSecret> FindAsync(DockerCall call, ClusterCalls cluster) =>
        NameSearch.Find(await ReadAsync(cluster), call.Name, IdOf, secret => secret.Name, _word);

    private async Task ListAsync(DockerCall call, ClusterCalls cluster)
    {
        var filters = new LocalFilters(call.Query.Filters, "id", "name", "names", "label");
        await call.AnswerAsync(
            Json.List((await ReadAsync(cluster)).Where(s => filters.Match(IdOf(s), s.Name, s.Labels)), Show));
    }

    private async Task InspectAsync(DockerCall call, ClusterCalls cluster)
    {
        var secret = await FindAsync(call, cluster);
        var shown = Show(secret);
        if (kind == SecretKind.Config
            && await TryListAsync(cluster, $"{secret.Stack}/{secret.Key}".TrimStart('/')) is [var whole, ..])
            shown["Spec"]!["Data"] = whole.Content.ToBase64();
        await call.AnswerAsync(shown);
    }

    private async Task CreateAsync(DockerCall call, ClusterCalls cluster)
    {
        var request = Read(await call.ReadAsync());
        if ((await ReadAsync(cluster)).Any(secret => secret.Name == request.Name))
            throw DockerException.Conflict($"{_word} {request.Name} already exists");
        await StoreAsync(cluster, request);
        await call.AnswerAsync(Json.One("ID", SwarmNames.IdOf(_word, request.Name)), HttpStatusCode.Created);
    }

    // Swarm refuses new content here. `orc apply` accepts it, so `docker stack deploy` does too.
    private async Task UpdateAsync(DockerCall call, ClusterCalls cluster)
    {
        var (request, secret) = (Read(await call.ReadAsync()), await FindAsync(call, cluster));
        SwarmObjects.CheckVersion(call, secret.Version);
        if (request.Name != secret.Name)
            throw DockerException.Invalid($"{_word} {secret.Name} cannot be renamed");
        // A deploy must not replace the content of another stack, or of the cluster.
        var owner = secret.Labels.TryGetValue(SwarmNames.StackLabel, out var stack) ? stack : null;
        if (request.Labels.GetValueOrDefault(SwarmNames.StackLabel) != owner
            || (SwarmNames.FindInStack(request.Name, request.Labels)?.Stack ?? "") != secret.Stack)
            throw DockerException.Conflict(
                $"{_word} {secret.Name} already exists, and belongs to {(owner is null ? "no stack" : owner)}");
        await StoreAsync(cluster, new(request) { Replace = true });
    }

    private async Task StoreAsync(ClusterCalls cluster, CreateSecretRequest request)
    {
        if (SwarmNames.FindInStack(request.Name, request.Labels) is not var (stack, key))
        {
            await cluster.Api.CreateSecretAsync(request, cluster.Options);
            return;
        }
        var secret = new SecretSpec
        {
            Name = key, Kind = kind, Content = request.Content, Template = request.Template,
            Labels = { SwarmNames.RemoveStackLabel(request.Labels) },
        };
        await cluster.ApplyAsync(new() { Spec = new() { Name = stack, Secrets = { secret } } });
    }

    private async Task RemoveAsync(DockerCall call, ClusterCalls cluster)
    {
        var secret = await FindAsync(call, cluster);
        await call.AnswerAfterAsync(secret.Stack.Length == 0
            ? cluster.RemoveWhenReleasedAsync(() =>
                cluster.Api.RemoveSecretAsync(new() { Kind = kind, Name = secret.Key }, cluster.Options).ResponseAsync)
            : cluster.RemoveAsync(kind == SecretKind.Config ? new() { Stack = secret.Stack, Config = secret.Key }
                : new() { Stack = secret.Stack, Secret = secret.Key }));
    }

    private CreateSecretRequest Read(RequestJson body)
    {
        var request = new CreateSecretRequest
        {
            Kind = kind, Name = body["Name"].Text, Content = ByteString.FromBase64(body["Data"].Text),
            Labels = { body["Labels"].Map }, Template = body["Templating"]["Name"].OneOf("golang").Length > 0,
        };
        body.RefuseUnread();
        // Docker omits empty data, so an update could not tell it from a change of the labels alone.
        return request.Content.IsEmpty
            ? throw DockerException.Invalid($"{_word} {request.Name}: Data is missing or empty") : request;
    }

    private JsonObject Show(SwarmSecret secret) => SwarmObjects.Head(IdOf(secret), secret.Version, secret.CreatedMs)
        .With(Json.One("Spec", new JsonObject { ["Name"] = secret.Name, ["Labels"] = DockerJson.Map(secret.Labels) }));
}
