using Orchestrator.Engine.Images;
using Orchestrator.Linux;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Oci;
using Xunit;

namespace Orchestrator.Tests.Engine.Images;

/// <summary>An image store in a temporary directory, which is deleted with it.</summary>
internal sealed class TemporaryStore : IDisposable
{
    private readonly RegistryClient _registry;
    private readonly ImageStoreOptions? _stores;
    private int _archives;

    /// <param name="options">The options for pulls; null: the default ones with short delays.</param>
    /// <param name="stores">The options of the store; null: the default ones.</param>
    public TemporaryStore(RegistryOptions? options = null, ImageStoreOptions? stores = null)
    {
        _stores = stores;
        if (!Environment.IsPrivilegedProcess)
            Assert.Skip("needs root");
        _registry = new(options ?? new RegistryOptions { RetryDelay = TimeSpan.FromMilliseconds(1) });
        Store = new ImageStore(Root, _registry, _stores);
    }

    public DirectoryInfo Directory { get; } = System.IO.Directory.CreateTempSubdirectory("orc-images-");

    public string Root => Path.Combine(Directory.FullName, "store");

    public ImageStore Store { get; private set; }

    /// <summary>The content of the store as paths from its root, without the lock and empty directories.</summary>
    public IReadOnlyList<string> Content =>
        [.. new[] { "blobs/sha256", "layers", "images", "tmp" }.SelectMany(d => System.IO.Directory.EnumerateFileSystemEntries(Path.Combine(Root, d)))
            .Select(p => Path.GetRelativePath(Root, p)).Order(StringComparer.Ordinal)];

    public async Task<StoredImage> LoadAsync(TestImage image)
    {
        var archive = Path.Combine(Directory.FullName, $"{_archives++}.tar");
        await image.WriteArchiveAsync(archive);
        return Assert.Single(await Store.LoadAsync(archive, null, TestContext.Current.CancellationToken));
    }

    /// <summary>Unpacks one layer, and returns its directory.</summary>
    public async Task<string> UnpackAsync(byte[] tar) => Assert.Single((await LoadAsync(TestImage.Of(tar))).LayerDirectories);

    public async Task<string> RefusalAsync(byte[] tar) =>
        (await Assert.ThrowsAsync<InvalidDataException>(() => LoadAsync(TestImage.Of(tar)))).Message;

    /// <summary>Closes the store and opens it again, as a restarted process does.</summary>
    public void Reopen(Action? between = null)
    {
        Store.Dispose();
        between?.Invoke();
        Store = new ImageStore(Root, _registry, _stores);
    }

    public void Dispose()
    {
        Store.Dispose();
        _registry.Dispose();
        using var parent = ByteDirectory.Open(Path.GetDirectoryName(Directory.FullName)!);
        parent.Remove(System.Text.Encoding.UTF8.GetBytes(Directory.Name));
    }
}
