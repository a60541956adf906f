using System.Formats.Tar;
using System.Text;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Oci.Registry;
using Orchestrator.Registry.Storing;
using Xunit;

namespace Orchestrator.Tests.Oci;

/// <summary>Feeds damaged indexes, manifests and configs to their readers. Each is usable, or refused with the one
/// exception that becomes a message for users.</summary>
public sealed class ManifestFuzzTests : IDisposable
{
    private const string Config = """
        {"created": "2026-01-02T03:04:05Z", "architecture": "amd64", "os": "linux",
         "config": {"User": "1", "Env": ["A=b"], "Entrypoint": ["sh"], "Cmd": ["-c"], "Shell": ["sh"],
           "OnBuild": ["RUN a"], "Labels": {"a": "b"}, "Volumes": {"/data": {}}, "ExposedPorts": {"80/tcp": {}},
           "Healthcheck": {"Test": ["CMD", "true"], "Interval": 5}},
         "history": [{"created_by": "a"}, {"empty_layer": true}], "io.orchestrator.cache.v1": ["a", "b"],
         "rootfs": {"type": "layers",
           "diff_ids": ["sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"]}}
        """;

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Damaged_documents_in_archives_are_used_or_refused(int seed)
    {
        var random = new Random(seed);
        Assert.Null(await ReadAsync(Layout((_, json) => Encoding.UTF8.GetBytes(json))));
        for (var i = 0; i < 2000; i++)
        {
            var damaged = "";
            byte[] Write(int level, string json)
            {
                var bytes = level == i % 5 ? JsonDamage.Apply(random, json) : Encoding.UTF8.GetBytes(json);
                damaged = level == i % 5 ? Encoding.UTF8.GetString(bytes) : damaged;
                return bytes;
            }
            var failure = await ReadAsync(i % 5 == 4 ? DockerSave(Write) : Layout(Write));
            Assert.True(failure is null or InvalidDataException, $"{damaged}\n{failure}");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Damaged_manifests_are_stored_or_refused_by_the_registry(int seed)
    {
        var random = new Random(seed);
        string[] documents = [ManifestOf([1]), IndexOf(MediaTypes.OciManifest, [1])];
        Assert.All(documents, json => ManifestReader.Read(Encoding.UTF8.GetBytes(json), null));
        for (var i = 0; i < 2000; i++)
        {
            var damaged = JsonDamage.Apply(random, documents[i % 2]);
            var failure = Record.Exception(() => ManifestReader.Read(damaged, null));
            Assert.True(failure is null or FormatException, $"{Encoding.UTF8.GetString(damaged)}\n{failure}");
        }
    }

    private static Dictionary<string, byte[]> Layout(Func<int, string, byte[]> write)
    {
        var config = write(0, Config);
        var manifest = write(1, ManifestOf(config));
        var index = write(2, IndexOf(MediaTypes.OciManifest, manifest));
        var files = new[] { config, manifest, index, [] }.ToDictionary(b => $"blobs/sha256/{Digest.Of(b).Hex}");
        files["index.json"] = write(3, IndexOf(MediaTypes.OciIndex, index));
        return files;
    }

    private static Dictionary<string, byte[]> DockerSave(Func<int, string, byte[]> write) => new()
    {
        ["config.json"] = write(0, Config),
        ["layer.tar"] = [],
        ["manifest.json"] = write(4, """[{"Config": "config.json", "RepoTags": ["a:1"], "Layers": ["layer.tar"]}]"""),
    };

    private static string ManifestOf(byte[] config) => $$"""
        {"schemaVersion": 2, "mediaType": "{{MediaTypes.OciManifest}}", "annotations": {"a": "b"},
         "config": { {{Fields(MediaTypes.OciConfig, config)}} }, "layers": [{ {{Fields(MediaTypes.OciLayer, [])}} }]}
        """;

    private static string IndexOf(string type, byte[] content) => $$"""
        {"schemaVersion": 2, "mediaType": "{{MediaTypes.OciIndex}}", "manifests": [{ {{Fields(type, content)}},
         "platform": {"os": "linux", "architecture": "amd64"}, "annotations": {"io.containerd.image.name": "a:1"} }]}
        """;

    private static string Fields(string type, byte[] content) =>
        $"\"mediaType\": \"{type}\", \"digest\": \"{Digest.Of(content)}\", \"size\": {content.Length}";

    private async Task<Exception?> ReadAsync(Dictionary<string, byte[]> files)
    {
        using (var tar = new System.Formats.Tar.TarWriter(File.Create(_path)))
            foreach (var (name, content) in files)
                tar.WriteEntry(
                    new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) });
        return await Record.ExceptionAsync(async () =>
        {
            using var archive = await ImageArchive.OpenAsync(_path, TestContext.Current.CancellationToken);
            foreach (var image in archive.Images)
            {
                Use(archive.Resolve(image, new Platform("linux", "amd64")));
                archive.Held(image);
            }
        });
    }

    // Reads all values whose types promise that they are not null.
    private static void Use(ResolvedImage image)
    {
        var (config, run) = (image.Config, image.Config.Execution);
        string[] texts =
        [
            config.Os, config.Architecture, .. config.Env, .. config.Cmd, .. config.Entrypoint, .. config.Labels.Values,
            .. run?.Shell ?? [], .. run?.OnBuild ?? [], .. config.Healthcheck?.Test ?? [], .. config.StepKeys ?? [],
            .. config.VolumesBeside([]), .. image.Manifest.Layers.Select(layer => layer.MediaType),
        ];
        Assert.All(texts, Assert.NotNull);
        ImageSteps.WithLayers(config, image.Manifest);
        OciDocuments.Write(image.Manifest);
        OciDocuments.Write(config);
    }
}
