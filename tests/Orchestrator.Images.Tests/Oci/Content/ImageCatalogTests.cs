using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Xunit;

namespace Orchestrator.Tests.Oci.Content;

public sealed class ImageCatalogTests : IDisposable
{
    private const string Config = """{"architecture":"amd64","os":"linux","rootfs":{"type":"layers","diff_ids":[]}}""";

    private readonly TemporaryContent _content = new();

    public void Dispose() => _content.Dispose();

    [Fact]
    public void A_name_belongs_to_the_image_that_got_it_last()
    {
        var catalog = Open();
        var (first, second) = (Add(catalog, "one", "web:1"), Add(catalog, "two", "web:1", "web:2"));
        Assert.Equal(second, catalog.Find("web:1")!.Record.Digest);
        Assert.Empty(catalog.Find(first)!.Record.References);
        catalog.AddName(first, "web:2");
        Assert.Equal(["web:1"], catalog.Find(second)!.Record.References);
        catalog.RemoveName(first, "web:2");
        Assert.Null(catalog.Find("web:2"));
        Assert.Equal(["web:1"], Open().Find(second)!.Record.References);
    }

    [Fact]
    public void A_record_without_its_fields_is_dropped()
    {
        var digest = Add(Open(), "one", "web:1");
        File.WriteAllText(Path.Combine(_content.Store.Root, $"images/{digest.Hex}.json"), "{}");

        Assert.Empty(Open().Images);
    }

    [Fact]
    public void An_image_takes_along_only_the_blobs_that_no_other_one_needs()
    {
        var catalog = Open();
        var (first, second) = (Add(catalog, "one", "web:1"), Add(catalog, "two", "web:2"));
        Assert.Equal(first, Assert.Single(catalog.Remove(i => i.Digest == first)).Record.Digest);
        var config = Digest.Of(System.Text.Encoding.UTF8.GetBytes(Config));
        string[] left = [$"blobs/sha256/{second.Hex}", $"blobs/sha256/{config.Hex}", $"images/{second.Hex}.json"];
        Assert.Equal(left.Order(StringComparer.Ordinal), _content.Files);
    }

    [Fact]
    public void Only_images_from_a_registry_can_be_pulled_again()
    {
        var catalog = Open();
        var (loaded, pulled) = (Add(catalog, "one", "web:1"), Add(catalog, "two", "web:2"));
        catalog.NotePull(pulled, "web:3");
        Assert.Equal(["web:2", "web:3"], catalog.Find(pulled)!.Record.References);
        Assert.Equal(pulled, Assert.Single(catalog.PullableUnusedSince(DateTimeOffset.MaxValue)).Record.Digest);
        Assert.Empty(catalog.PullableUnusedSince(DateTimeOffset.UnixEpoch));
        Assert.False(catalog.Find(loaded)!.Record.IsPullable);
    }

    [Fact]
    public void A_name_that_was_made_here_stays_so_until_a_registry_has_it()
    {
        var catalog = Open();
        var image = Add(catalog, "one");
        catalog.AddName(image, "app:dev", isMadeHere: true);
        catalog.NotePull(image, "app:dev");
        Assert.Equal(["app:dev"], Open().Find(image)!.Record.MadeNames!.Keys);
        Assert.False(catalog.Find(image)!.Record.IsPullable);
        catalog.NotePush(image, "app:dev", image);
        Assert.Empty(catalog.Find(image)!.Record.MadeNames!);
        Assert.True(catalog.Find(image)!.Record.IsPullable);
    }

    // Agents of release 90d4c25 wrote this file.
    [Fact]
    public void Records_of_earlier_releases_are_read()
    {
        var (manifest, config) = (_content.Add("{}"), _content.Add(Config));
        var path = Path.Combine(_content.Root, "images", manifest.Hex + ".json");
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, $$"""
            {"isPullable":true,"digest":"{{manifest}}","manifestDigest":"{{manifest}}","configDigest":"{{config}}",
            "documents":["{{manifest}}","{{config}}"],"layers":[],"diffIds":[],"references":["docker.io/library/web:1"]}
            """);
        var image = Assert.Single(Open().Images);
        Assert.Equal(("amd64", true), (image.Config.Architecture, image.Record.IsPullable));
        Assert.Equal(["docker.io/library/web:1"], image.Record.References);
    }

    [Fact]
    public void Only_malformed_records_are_forgotten()
    {
        var catalog = Open();
        var (first, second) = (Add(catalog, "one", "web:1"), Add(catalog, "two", "web:2"));
        File.Delete(_content.Store.PathOf(first));
        File.WriteAllText(Path.Combine(_content.Root, "images", second.Hex + ".json"), "{");
        Assert.Equal(["web:1"], Assert.Single(Open().Images).Record.References);
        Assert.Single(_content.Files, f => f.StartsWith("images", StringComparison.Ordinal));
    }

    [Fact]
    public void An_image_stays_when_its_config_is_lost()
    {
        var image = Add(Open(), "one", "web:1");
        var config = _content.Store.PathOf(Digest.Of(System.Text.Encoding.UTF8.GetBytes(Config)));
        File.WriteAllText(config, "damage");
        var catalog = Open();
        Assert.False(catalog.Find("web:1")!.HasConfig);
        catalog.AddName(image, "web:2");
        Assert.False(catalog.Find("web:2")!.HasConfig);
        File.WriteAllText(config, Config);
        catalog.ReadLostConfig(image);
        Assert.Equal("amd64", catalog.Find("web:1")!.Config.Architecture);
    }

    private ImageCatalog Open() => new(_content.Store);

    private Digest Add(ImageCatalog catalog, string manifest, params string[] names)
    {
        var (digest, config) = (_content.Add(manifest), _content.Add(Config));
        var record = new ImageRecord(digest, digest, config, [digest, config], [], [], names);
        var platform = new ImageConfig { Architecture = "amd64", Os = "linux", RootFs = new RootFs { DiffIds = [] } };
        return catalog.Add(record, platform).Record.Digest;
    }
}
