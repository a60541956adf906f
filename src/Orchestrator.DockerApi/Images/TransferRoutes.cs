using System.Net;
using System.Text.Json.Nodes;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine;
using Orchestrator.Engine.Images;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Oci.Registry;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.DockerApi.Images;

/// <summary>Moves images between this machine, registries and archives.</summary>
internal sealed class TransferRoutes(MachineUseCases machine)
{
    private readonly MachineImages _images = machine.Images;

    public IEnumerable<ApiRoute> All =>
    [
        new("POST /images/create", call => call.Query["fromImage"].Length > 0 ? PullAsync(call) : ImportAsync(call)),
        new("POST /images/*/push", PushAsync), new("POST /images/load", LoadOrReportAsync),
        new("POST /auth", LoginAsync),
        new ApiRoute("GET /images/get", call => SaveAsync(call, call.Query.All("names"))).Rewording(RewordSaving),
        new ApiRoute("GET /images/*/get", call => SaveAsync(call, [call.Name])).Rewording(RewordSaving),
        new("GET /distribution/*/json", ResolveAsync),
    ];

    private static DockerException? RewordSaving(DockerException refusal, string name) => refusal.Status switch
    {
        HttpStatusCode.NotFound => refusal.After("reference does not exist"),
        HttpStatusCode.BadRequest => refusal.With(HttpStatusCode.InternalServerError),
        _ => null,
    };

    private async Task PullAsync(DockerCall call)
    {
        var name = call.Query.ImageName("fromImage");
        var image = ImageReference.Parse(name);
        using var registry = Connect(image, RequestLogins.ForImage(call));
        try
        {
            var images = IsRepository(name) ? (await registry.ListTagsAsync(image, call.Left)).Select(image.WithTag)
                : [image];
            foreach (var one in images)
                await PullAsync(call, one);
        }
        catch (RegistryException e) when (DockerException.OfPull(e) is { } refusal)
        {
            throw refusal;
        }
    }

    private async Task PullAsync(DockerCall call, ImageReference image)
    {
        // The first line waits for the registry's answer, because a missing image needs the status 404.
        var begun = new Lazy<Task>(() => SendStatusAsync(call, $"Pulling from {image.Repository}", image.Identifier));
        var (login, platform) = (RequestLogins.ForImage(call), call.Query.Platform);
        var pulled = await ReportedWork.RunAsync<PullProgress, PullResult>(
            progress => _images.PullAsync($"{image}", false, login, progress, call.Left, platform), async report =>
            {
                await begun.Value;
                await (report.Stage == PullStage.Done ? SendStatusAsync(call, "Pull complete", report.Layer.Hex[..12])
                    : SendProgressAsync(call, report.Stage == PullStage.Unpacking ? "Extracting" : "Downloading",
                        report.Layer, report.Bytes, report.Total));
            }, call.Left);
        await begun.Value;
        await SendStatusAsync(call, $"Digest: {pulled.Image.Digest}");
        var outcome = pulled.WasHere ? "Image is up to date" : "Downloaded newer image";
        await SendStatusAsync(call, $"Status: {outcome} for {ImageJson.Shorten($"{image}")}");
    }

    private async Task PushAsync(DockerCall call)
    {
        var wanted = call.Query.WithTag(call.Name);
        var image = ImageReference.Parse(wanted);
        await SendStatusAsync(call, $"The push refers to repository [{image.Registry}/{image.Repository}]");
        var names = Expand(wanted)
            ?? throw DockerException.NotFound($"An image does not exist locally with the tag: {image.ShortName}");
        foreach (var name in names)
            await PushAsync(call, ImageReference.Parse(name));
    }

    private async Task PushAsync(DockerCall call, ImageReference image)
    {
        var request = new PushImageRequest
        {
            Reference = $"{image}", Login = RequestLogins.ForImage(call), Platform = call.Query.Platform,
        };
        var digest = await ReportedWork.RunAsync<PushProgress, Digest>(
            progress => machine.Pushes.PushAsync(request, progress, call.Left), report =>
                SendAsync(call, report), call.Left);
        using var registry = Connect(image, request.Login);
        var size = (await registry.GetManifestAsync(image.WithDigest(digest), call.Left)).Content.Length;
        await SendStatusAsync(call, $"{image.Identifier}: digest: {digest} size: {size}");
        await call.SendAsync(
            Json.One("aux", new JsonObject { ["Tag"] = image.Tag, ["Digest"] = $"{digest}", ["Size"] = size }));
    }

    private async Task ImportAsync(DockerCall call)
    {
        if (call.Query["fromSrc"] != "-")
            throw DockerException.Invalid("expected fromImage, or fromSrc=- with the archive as the body");
        var name = NewImage.NameOf(call) is { Length: > 0 } text ? ImageReference.Parse(text) : null;
        var options = new ImportOptions
        {
            Changes = NewImage.ChangesOf(call),
            Message = call.Query.All("message").FirstOrDefault("Imported from -"),
            Platform = ImagePlatforms.Parse(call.Query.Platform) ?? Platform.Current,
            Created = _images.Clock.GetUtcNow(),
        };
        await SendStatusAsync(call, (await _images.ImportAsync(call.OpenArchive(), name, options, call.Left)).Digest);
    }

    // Docker has begun its answer before it reads the archive, so clients look for the error in the stream.
    private async Task LoadOrReportAsync(DockerCall call)
    {
        try
        {
            await LoadAsync(call);
        }
        catch (Exception e) when (e is InvalidDataException or FormatException or ContainerException)
        {
            await call.SendErrorAsync(DockerException.Of(e)!.Message);
        }
    }

    private async Task LoadAsync(DockerCall call)
    {
        await using var archive = ArchiveCompression.Decompress(call.OpenArchive());
        var loaded = await _images.LoadAsync(archive, call.Left, call.Query.Platform);
        var lines = loaded.SelectMany(image => ImageJson.TagsOf(image).Select(name => $"Loaded image: {name}\n")
            .DefaultIfEmpty($"Loaded image ID: {image.Digest}\n"));
        foreach (var line in lines.Distinct())
            await call.SendAsync(Json.One("stream", line));
    }

    private Task SaveAsync(DockerCall call, string[] names) => _images.SaveAsync(
        [.. names.SelectMany(name => Expand(name) ?? throw ImageJson.Missing(name))], call.AnswerArchive(), call.Left,
        call.Query.Platform);

    private async Task LoginAsync(DockerCall call)
    {
        var body = await call.ReadAsync();
        var host = RequestLogins.HostOf(body["serveraddress"].Text);
        using var registry = Connect(ImageReference.Parse($"{host}/login"), RequestLogins.Read(body) ?? new());
        if (!await registry.IsKnownAtAsync(host, call.Left))
            throw new DockerException(HttpStatusCode.Unauthorized, $"unauthorized: {host} refuses this login");
        await call.AnswerAsync(new JsonObject { ["Status"] = "Login Succeeded", ["IdentityToken"] = "" });
    }

    private async Task ResolveAsync(DockerCall call)
    {
        var image = RequestQuery.ParseImage(call.Name);
        using var registry = Connect(image, RequestLogins.ForImage(call));
        var found = await registry.GetManifestAsync(image, call.Left);
        var descriptor = new JsonObject
        {
            ["mediaType"] = found.MediaType, ["digest"] = $"{found.Digest}", ["size"] = found.Content.Length,
        };
        await call.AnswerAsync(new JsonObject { ["Descriptor"] = descriptor, ["Platforms"] = Json.List() });
    }

    /// <summary>A repository without a tag stands for all its tags.</summary>
    private List<string>? Expand(string name) =>
        IsRepository(name) && _images.List($"reference={name}").SelectMany(ImageJson.TagsOf).ToList() is [_, ..] tags
            ? tags
        : machine.Containers.FindImage(name) is not null ? [name] : null;

    private static bool IsRepository(string name) => !name.Split('/')[^1].Contains(':', StringComparison.Ordinal);

    private RegistryClient Connect(ImageReference image, RegistryLogin? login) =>
        new(_images.Registries.With(image, login));

    private static Task SendAsync(DockerCall call, PushProgress report) => report.WasSent is { } wasSent
        ? SendStatusAsync(call, wasSent ? "Pushed" : "Layer already exists", Digest.Parse(report.What).Hex[..12])
        : SendProgressAsync(call, "Pushing", Digest.Parse(report.What), report.Bytes, report.Total);

    private static Task SendStatusAsync(DockerCall call, string status, string? id = null) =>
        call.SendAsync(Json.One("status", status).With(id is null ? [] : Json.One("id", id)));

    private static Task SendProgressAsync(DockerCall call, string status, Digest layer, long bytes, long total) =>
        call.SendAsync(new()
        {
            ["status"] = status, ["id"] = layer.Hex[..12],
            ["progressDetail"] = new JsonObject { ["current"] = bytes, ["total"] = total },
        });
}
