using Orchestrator.Engine.Images.Layers;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Images;

public sealed class LayerWriteTests : IDisposable
{
    private readonly TemporaryStore _store = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task All_kinds_of_files_and_attributes_survive()
    {
        var source = _store.Directory.CreateSubdirectory("source").FullName;
        RichTree.Make(source);
        FileSystem.ChangeMode(source, 0x1C0);
        FileSystem.SetTimes(source, 1_000_000_000, 5);
        var layer = await _store.UnpackAsync(Write(source));
        Assert.Equal(RichTree.Describe(source), RichTree.Describe(layer));
    }

    [Fact]
    public async Task Names_need_not_be_text()
    {
        byte[] name = [(byte)'n', 0xff, 0xfe];
        var source = _store.Directory.CreateSubdirectory("source").FullName;
        using (var directory = ByteDirectory.Open(source))
            directory.TryCreateFile(name)!.Dispose();
        using var layer = ByteDirectory.Open(await _store.UnpackAsync(Write(source)));
        Assert.Equal([name], layer.List());
    }

    [Fact]
    public void Equal_trees_give_equal_tars()
    {
        var names = Enumerable.Range(0, 50).Select(i => $"file{i}").ToList();
        var trees = new[] { names, [.. names.AsEnumerable().Reverse()] }.Select(order =>
        {
            var tree = _store.Directory.CreateSubdirectory(Guid.NewGuid().ToString()).FullName;
            foreach (var name in order)
            {
                File.WriteAllText(Path.Combine(tree, name), name);
                FileSystem.SetTimes(Path.Combine(tree, name), 1_000_000_000, 0);
            }
            return Write(tree);
        }).ToList();
        Assert.Equal(trees[0], trees[1]);
    }

    [Fact]
    public void A_file_that_would_delete_another_one_is_refused()
    {
        var source = _store.Directory.CreateSubdirectory("source").CreateSubdirectory("etc").FullName;
        File.WriteAllText(Path.Combine(source, ".wh.passwd"), "");
        var refusal = Assert.Throws<InvalidDataException>(() => Write(Path.GetDirectoryName(source)!));
        Assert.StartsWith("file \"/etc/.wh.passwd\": ", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("redirect")]
    [InlineData("metacopy")]
    public void A_file_whose_data_is_in_a_lower_layer_is_refused(string feature)
    {
        var source = _store.Directory.CreateSubdirectory("source").FullName;
        Directory.CreateDirectory(Path.Combine(source, "moved"));
        ExtendedAttributes.Set(Path.Combine(source, "moved"), "trusted.overlay." + feature, "x"u8);
        var refusal = Assert.Throws<InvalidDataException>(() => Write(source));
        Assert.Contains("\"/moved\"", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_tree_that_is_too_deep_is_refused()
    {
        var source = _store.Directory.CreateSubdirectory("source").FullName;
        var current = ByteDirectory.Open(source);
        for (var i = 0; i < 1100; i++)
        {
            current.TryMakeDirectory("d"u8, 0x1ED);
            var next = current.Enter("d"u8, out _)!;
            current.Dispose();
            current = next;
        }
        current.Dispose();
        var refusal = Assert.Throws<InvalidDataException>(() => Write(source));
        Assert.Contains("1000 directories", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>Returns the layer's tar of a directory.</summary>
    public static byte[] Write(string directory)
    {
        using var tar = new MemoryStream();
        LayerWriter.WriteLayer(directory, tar, Stop);
        return tar.ToArray();
    }
}
