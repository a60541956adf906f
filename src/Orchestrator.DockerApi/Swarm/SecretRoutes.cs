using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Validation;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Serves the cluster's secrets or its configs. Those from compose files stay private to their
/// stacks.</summary>
internal sealed class SecretRoutes(SwarmAccess swarm, SecretKind kind)
{
    private readonly string _word = SecretRules.Name(kind);

    public IEnumerable<ApiRoute> All =>
    [
        swarm.Route($"GET /{_word}s", ListAsync), swarm.Route($"GET /{_word}s/*", InspectAsync),
        swarm.Route($"POST /{_word}s/create", CreateAsync), swarm.Route($"POST /{_word}s/*/update", UpdateAsync),
        swarm.Route($"DELETE /{_word}s/*", RemoveAsync),
    ];

    private string IdOf(Secret secret) => SwarmNames.IdOf(_word, secret.Name);

    private async Task<IReadOnlyList<Secret>> ReadAsync(ClusterCalls cluster) =>
    [
        .. (await cluster.Api.ListSecretsAsync(new() { Kind = kind }, cluster.Options)).Secrets
            .Select(status => status.Secret).Where(secret => secret is { Stack: "", Newest: true }),
    ];

    private async Task<Secret> FindAsync(DockerCall call, ClusterCalls cluster) =>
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
        if (kind == SecretKind.Config)
        {
            var whole = await cluster.Api.ListSecretsAsync(new() { Kind = kind, Name = secret.Name }, cluster.Options);
            shown["Spec"]!["Data"] = whole.Secrets[0].Content.ToBase64();
        }
        await call.AnswerAsync(shown);
    }

    private async Task CreateAsync(DockerCall call, ClusterCalls cluster)
    {
        var request = Read(await call.ReadAsync());
        if ((await ReadAsync(cluster)).Any(secret => secret.Name == request.Name))
            throw DockerException.Conflict($"{_word} {request.Name} already exists");
        var made = await cluster.Api.CreateSecretAsync(request, cluster.Options);
        await call.AnswerAsync(Json.One("ID", IdOf(made.Secret)), HttpStatusCode.Created);
    }

    // Swarm refuses new content here. `orc apply` accepts it, so `docker stack deploy` does too.
    private async Task UpdateAsync(DockerCall call, ClusterCalls cluster)
    {
        var (request, secret) = (Read(await call.ReadAsync()), await FindAsync(call, cluster));
        SwarmObjects.CheckVersion(call, secret.Revision);
        if (request.Content.IsEmpty || request.Name != secret.Name)
            throw DockerException.Invalid($"an update of {_word} {secret.Name} needs its Name and its Data");
        await cluster.Api.CreateSecretAsync(new(request) { Replace = true }, cluster.Options);
    }

    private async Task RemoveAsync(DockerCall call, ClusterCalls cluster)
    {
        var request = new RemoveSecretRequest { Kind = kind, Name = (await FindAsync(call, cluster)).Name };
        await call.AnswerAfterAsync(cluster.RemoveWhenReleasedAsync(() =>
            cluster.Api.RemoveSecretAsync(request, cluster.Options).ResponseAsync));
    }

    private CreateSecretRequest Read(RequestJson body)
    {
        var request = new CreateSecretRequest
        {
            Kind = kind, Name = body["Name"].Text, Content = ByteString.FromBase64(body["Data"].Text),
            Labels = { body["Labels"].Map }, Template = body["Templating"]["Name"].OneOf("golang").Length > 0,
        };
        body.RefuseUnread();
        return request;
    }

    private JsonObject Show(Secret secret) => SwarmObjects.Head(IdOf(secret), secret.Revision, secret.CreatedMs).With(
        Json.One("Spec", new JsonObject { ["Name"] = secret.Name, ["Labels"] = DockerJson.Map(secret.Labels) }));
}
