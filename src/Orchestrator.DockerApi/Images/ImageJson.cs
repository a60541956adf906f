using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.Images;

internal static class ImageJson
{
    public static DockerException Missing(string name) =>
        ImageReference.TryParse(name, out _, out var error) || name.All(char.IsAsciiHexDigitLower)
            ? DockerException.NotFound($"No such image: {Shorten(name)}") : RequestQuery.BadImageName(name, error);

    /// <summary>Leaves out docker.io/library/, because Docker's tools compare the short names.</summary>
    public static string Shorten(string name) => !ImageReference.TryParse(name, out var image, out _) ? name
        : $"{image.ShortName}{(image.Digest is null ? ':' : '@')}{image.Identifier}";

    public static IEnumerable<string> TagsOf(LocalImage image) =>
        image.References.Where(name => !name.Contains('@', StringComparison.Ordinal)).Select(Shorten);

    public static JsonObject Summarize(LocalImage image) => ShowNames(image).With(new()
    {
        ["Id"] = image.Digest, ["ParentId"] = "", ["Created"] = image.CreatedMs / 1000, ["Size"] = image.SizeBytes,
        ["VirtualSize"] = image.SizeBytes, ["SharedSize"] = 0, ["Containers"] = image.UsedBy.Count,
        ["Labels"] = JsonNode.Parse(image.Config.Span)?["config"]?["Labels"]?.DeepClone(),
    });

    public static JsonObject Inspect(LocalImage image)
    {
        var shown = DockerJson.Of(image).With(ShowNames(image));
        foreach (var name in new[] { "Cmd", "Entrypoint", "Env", "Labels", "Volumes" })
            shown["Config"]!.AsObject().TryAdd(name, null);
        foreach (var name in new[] { "User", "WorkingDir" })
            shown["Config"]!.AsObject().TryAdd(name, "");
        return shown.With(new()
        {
            ["Parent"] = "", ["VirtualSize"] = image.SizeBytes, ["Metadata"] = new JsonObject(),
            ["RootFS"] = new JsonObject { ["Type"] = "layers", ["Layers"] = shown["RootFS"]?["diff_ids"]?.DeepClone() },
        });
    }

    private static JsonObject ShowNames(LocalImage image) => new()
    {
        ["RepoTags"] = Json.List(TagsOf(image)),
        ["RepoDigests"] = Json.List(
            image.References.Select(name => $"{ImageReference.Parse(name).ShortName}@{image.Digest}").Distinct()),
    };
}
