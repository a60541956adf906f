using System.Formats.Tar;
using Orchestrator.Engine;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Oci;
using Orchestrator.Tests.Dockerfiles;
using Orchestrator.Tests.Engine.Containers;
using Orchestrator.Tests.Engine.Images;
using Orchestrator.Tests.Oci;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>An image builder with the real runtime, and the image busybox:1 as a base.</summary>
internal sealed class BuilderLab : IAsyncDisposable
{
    private readonly EngineLab _engine;
    private readonly TemporaryStore _store;

    private BuilderLab(EngineLab engine, TemporaryStore store) => (_engine, _store) = (engine, store);

    public ImageBuilder Builder { get; private set; } = null!;

    public ImageStore Images => _store.Store;

    public EngineLab Engine => _engine;

    public string BuildDirectory => Path.Combine(_store.Root, "build");

    /// <summary>The only layer of the base image.</summary>
    public string BaseTar => Path.Combine(_store.Directory.FullName, "base.tar");

    public string SecretDirectory => Path.Combine(_store.Directory.FullName, "secrets");

    /// <summary>Skips the test if root privileges or the needed programs are missing.</summary>
    public static async Task<BuilderLab> OpenAsync()
    {
        var engine = await EngineLab.OpenAsync();
        var lab = new BuilderLab(engine, new TemporaryStore());
        await lab.LoadBaseAsync();
        lab.Builder = await ImageBuilder.OpenAsync(lab.Images, engine.Engine, lab.Options);
        return lab;
    }

    /// <summary>Opens the engine, the store and the builder again, as after a kill -9.</summary>
    public async Task RestartAsync(Action? between = null)
    {
        Builder.Dispose();
        await _engine.ReopenAsync();
        _store.Reopen(between);
        Builder = await ImageBuilder.OpenAsync(Images, _engine.Engine, Options);
    }

    /// <summary>Builds a Dockerfile without its first line, which is `FROM busybox:1`.</summary>
    public Task<StoredImage> BuildAsync(
        string steps, TestCaller? caller = null, Func<BuildRequest, BuildRequest>? with = null) =>
        BuildFileAsync("FROM busybox:1\n" + steps, caller, with);

    public Task<StoredImage> BuildFileAsync(
        string dockerfile, TestCaller? caller = null, Func<BuildRequest, BuildRequest>? with = null)
    {
        var request = new BuildRequest { Dockerfile = dockerfile };
        caller ??= new TestCaller();
        caller.Builder = Builder;
        return Builder.BuildAsync(with?.Invoke(request) ?? request, caller, TestContext.Current.CancellationToken);
    }

    public async Task<string> FailureAsync(
        string steps, TestCaller? caller = null, Func<BuildRequest, BuildRequest>? with = null) =>
        (await Assert.ThrowsAsync<BuildException>(() => BuildAsync(steps, caller, with))).Message;

    /// <summary>Makes the image `base`, from which the cases of Dockerfiles begin.</summary>
    public Task MakeCaseBaseAsync() => BuildAsync(
        $"ENV {DockerfileCase.Base.Env![0]}\nCMD [\"/bin/sh\"]", null,
        r => r with { Names = [ImageReference.Parse("base")] });

    /// <summary>Lists the files of an image's top layers, each with its type, permissions and owner.</summary>
    /// <param name="image">The image.</param>
    /// <param name="layers">The number of layers from the top.</param>
    public static IReadOnlyList<string> Files(StoredImage image, int layers = 1) =>
        [.. image.LayerDirectories.Take(layers).Reverse().SelectMany(FilesOf)];

    /// <summary>Lists the files of all layers that the base image does not have, the lowest layer first.</summary>
    public IEnumerable<string> NewFiles(StoredImage image) => image.LayerDirectories
        .Except(Images.Find(ImageReference.Parse("busybox:1"))!.LayerDirectories).Reverse().SelectMany(FilesOf);

    /// <summary>Lists all files of an image, each with its type, permissions, owner and content.</summary>
    public IReadOnlyList<string> Describe(StoredImage image)
    {
        var tar = new MemoryStream();
        Images.WriteFiles(image, tar, TestContext.Current.CancellationToken);
        return Describe(new MemoryStream(tar.ToArray()));
    }

    /// <summary>Lists the entries of a tar in the same form. A hard link counts as a file.</summary>
    public static IReadOnlyList<string> Describe(Stream tar)
    {
        using var reader = new TarReader(tar);
        var files = new SortedDictionary<string, string>(StringComparer.Ordinal);
        while (reader.GetNextEntry() is { } entry)
        {
            using var content = new MemoryStream();
            entry.DataStream?.CopyTo(content);
            files[ByteName.Clean(entry.Name)] = entry.EntryType == TarEntryType.HardLink
                ? files[ByteName.Clean(entry.LinkName)]
                : $"{entry.EntryType} {Convert.ToString((int)entry.Mode, 8)} {entry.Uid}:{entry.Gid} {entry.LinkName}"
                    + (content.Length > 0 ? Digest.Of(content.ToArray()).Hex[..8] : "");
        }
        return [.. files.Where(file => file.Key.Length > 0).Select(file => $"{file.Key} {file.Value}")];
    }

    public static string Read(StoredImage image, string path) => new LayerView(image.LayerDirectories).ReadText(path)!;

    public async ValueTask DisposeAsync()
    {
        Builder?.Dispose();
        await _engine.DisposeAsync();
        _store.Dispose();
    }

    /// <summary>Without it, steps have no connections.</summary>
    public BuildNetworkSource? Network { get; set; }

    public BuilderOptions Options => new()
    {
        SecretDirectory = SecretDirectory,
        Network = (id, network, hosts, egress, stop) => Network?.Invoke(id, network, hosts, egress, stop)
            ?? Task.FromResult(new BuildNetwork { IsHost = network == "host" }),
    };

    public static IEnumerable<string> FilesOf(string layer) =>
        Directory.EnumerateFileSystemEntries(layer, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
        .Select(path =>
        {
            var status = FileSystem.Status(path)!.Value;
            var kind = status switch
            {
                { Kind: FileKind.Directory } => "d",
                { Kind: FileKind.SymbolicLink } => "l",
                { Kind: FileKind.CharacterDevice, DeviceOfNode: 0 } => "w",
                { Kind: FileKind.Regular } => "f",
                _ => "o",
            };
            var name = Path.GetRelativePath(layer, path);
            return $"{kind} {Convert.ToString(status.Permissions, 8)} {status.Uid}:{status.Gid} {name}";
        });

    private async Task LoadBaseAsync()
    {
        FileSystem.ChangeMode(Path.Combine(_engine.Image.LayerDirectories[0], "tmp"), 0x3FF);
        var tar = new MemoryStream();
        LayerWriter.WriteLayer(_engine.Image.LayerDirectories[0], tar, default);
        await File.WriteAllBytesAsync(BaseTar, tar.ToArray(), TestContext.Current.CancellationToken);
        var archive = Path.Combine(_store.Directory.FullName, "base-image.tar");
        await TestImage.Of(tar.ToArray()).WriteArchiveAsync(archive, "busybox:1");
        await Images.LoadAsync(archive, null, TestContext.Current.CancellationToken);
    }
}
