using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Images;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Xunit;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Tests.Agent.Images;

public sealed class ManifestCopiesTests : IDisposable
{
    private static readonly byte[] EmptyTar = new byte[1024];
    private static readonly Descriptor Layer = new Descriptor { Digest = Digest.Of(EmptyTar), Size = EmptyTar.Length };

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-copies-");
    private readonly TaskCompletionSource _asked = new(), _maySend = new();
    private readonly ContentStore _store;
    private int _transfers;

    public ManifestCopiesTests() => _store = new ContentStore(Path.Combine(_directory.FullName, "images"));

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory(Timeout = TimeLimit.Milliseconds)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_that_keeps_and_runs_an_image_fetches_its_layer_once(bool pullsFirst)
    {
        var unpacked = new UnpackedLayers(_store);
        using var layers = new LayerStore(_store, unpacked, new ImageStoreOptions());
        Task PullAsync() => layers.EnsureAsync("web:1", Layer, Layer.Digest, SendAsync, null, Stop);

        var first = pullsFirst ? PullAsync() : KeepAsync();
        await _asked.Task.WaitAsync(TestContext.Current.CancellationToken);
        var second = pullsFirst ? KeepAsync() : PullAsync();
        _maySend.SetResult();
        await Task.WhenAll(first, second);

        Assert.True(unpacked.Has(Layer.Digest));
        Assert.Equal(1, _transfers);
    }

    public void Dispose()
    {
        _store.Dispose();
        _directory.Delete(recursive: true);
    }

    private async Task SendAsync(Descriptor blob, Stream to, IProgress<long> progress, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _transfers);
        _asked.TrySetResult();
        await _maySend.Task.WaitAsync(cancellation);
        await to.WriteAsync(EmptyTar, cancellation);
    }

    private async Task KeepAsync()
    {
        var reported = new TaskCompletionSource<KeptManifestReport>();
        var manifests = new KeptManifests(_directory.FullName, NullLogger.Instance);
        manifests.Replace([new KeptManifest { Digest = Layer.Digest.ToString(), Size = Layer.Size }]);
        var content = new DurableContent(_store, SendAsync, _ => false, _ => { }, Stop);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        using var copies = new ManifestCopies(
            manifests, content, _store, reported.SetResult, TimeProvider.System, NullLogger.Instance);
        var running = copies.RunAsync(stop.Token);

        Assert.Empty((await reported.Task.WaitAsync(Stop)).Error);

        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
