using System.Net;
using System.Text.Json.Nodes;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.Images;

/// <summary>Shows, names and removes the images of this machine.</summary>
internal sealed class ImageRoutes(MachineUseCases machine)
{
    private readonly MachineImages _images = machine.Images;

    public IEnumerable<ApiRoute> All =>
    [
        new ApiRoute("GET /images/json", ListAsync, RouteAccess.Read).Rewording((refusal, _) =>
            refusal.Reason?.Cause == RefusalCause.BadTime ? refusal.With(HttpStatusCode.InternalServerError) : null),
        new("GET /images/*/json", InspectAsync, RouteAccess.Read),
        new("GET /images/*/history", HistoryAsync), new("POST /images/*/tag", TagAsync),
        new("POST /images/prune", PruneAsync), new("DELETE /images/*", RemoveAsync), new("POST /commit", CommitAsync),
    ];

    private LocalImage Find(string name) =>
        machine.Containers.FindImage(name) is null ? throw ImageJson.Missing(name) : _images.Inspect(name);

    private Task ListAsync(DockerCall call)
    {
        var filters = call.Query.Filters.Concat(call.Query.All("filter").Select(name => $"reference={name}"));
        return call.AnswerAsync(Json.List(_images.List(filters), ImageJson.Summarize));
    }

    private Task InspectAsync(DockerCall call)
    {
        var shown = ImageJson.Inspect(Find(call.Name));
        if (!call.Rights.IsRoot)
            shown["Config"] = Json.One("Labels", shown["Config"]!["Labels"]?.DeepClone());
        return call.AnswerAsync(shown);
    }

    private Task HistoryAsync(DockerCall call) => call.AnswerAsync(Json.List(
        _images.GetHistory(Find(call.Name).Digest), step => new()
        {
            ["Id"] = step.Digest.Length > 0 ? step.Digest : "<missing>", ["Created"] = step.CreatedMs / 1000,
            ["CreatedBy"] = step.CreatedBy, ["Size"] = step.SizeBytes, ["Comment"] = step.Comment, ["Tags"] = null,
        }));

    private Task TagAsync(DockerCall call)
    {
        _images.Tag(Find(call.Name).Digest, NewImage.NameOf(call));
        return call.AnswerAfterAsync(Task.CompletedTask, HttpStatusCode.Created);
    }

    private Task RemoveAsync(DockerCall call)
    {
        var removed = Remove(call.Name, Find(call.Name), call.Query.IsOn("force"));
        var answer = Json.List(removed.Untagged, name => Json.One("Untagged", ImageJson.Shorten(name)));
        if (removed.Digest is { } digest)
            answer.Add((JsonNode)Json.One("Deleted", digest));
        return call.AnswerAsync(answer);
    }

    private RemovedImage Remove(string name, LocalImage image, bool force)
    {
        var isName = image.References.Contains(ImageReference.Complete(name));
        if (!isName && !force && ImageJson.TagsOf(image).Count() > 1)
            throw DockerException.Conflict(
                $"conflict: unable to delete {name} (must be forced) - image is referenced in multiple repositories");
        if (image.UsedBy.Count == 0 || (isName && image.References.Count > 1))
            return _images.Remove(name);
        var remedy = force ? "cannot be forced" : isName ? "must force" : "must be forced";
        if (!force || (!isName && machine.Containers.List(false, []).Any(c => c.ImageDigest == image.Digest)))
            throw DockerException.Conflict(
                $"conflict: unable to {(isName ? $"remove repository reference \"{name}\"" : $"delete {name}")} "
                + $"({remedy}) - image is being used by container {string.Join(", ", image.UsedBy)}");
        List<string> names = isName ? [name] : [.. image.References];
        names.ForEach(_images.Untag);
        return new(names, null);
    }

    private Task PruneAsync(DockerCall call)
    {
        var (names, bytes) = _images.Prune(all: false, call.Query.Filters);
        var removed = Json.List(names, name => name.StartsWith("sha256:", StringComparison.Ordinal)
            ? Json.One("Deleted", name) : Json.One("Untagged", ImageJson.Shorten(name)));
        return call.AnswerAsync(new JsonObject { ["ImagesDeleted"] = removed, ["SpaceReclaimed"] = bytes });
    }

    private async Task CommitAsync(DockerCall call)
    {
        var body = await call.ReadAsync();
        // Some clients repeat the query in the body, where Docker does not read it.
        body.Ignore("container", "repo", "tag", "comment", "author", "pause", "changes");
        body.RefuseUnread();
        var request = new CommitRequest
        {
            Container = machine.FindLocal(call.Query["container"]).Id, Reference = NewImage.NameOf(call),
            Message = call.Query["comment"], Author = call.Query["author"], Changes = { NewImage.ChangesOf(call) },
            Pause = call.Query.IsOn("pause", usual: true),
        };
        var image = await machine.Commits.CommitAsync(request, call.Left);
        await call.AnswerAsync(Json.One("Id", $"{image.Digest}"), HttpStatusCode.Created);
    }
}
