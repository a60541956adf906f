using Microsoft.AspNetCore.Http;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Oci;
using Xunit;
using static Orchestrator.Tests.Oci.TestImage;

namespace Orchestrator.Tests.Engine.Images;

/// <summary>Pulls an image from a registry that sends one of its layers wrongly.</summary>
[AfterGate]
public sealed class PullFaultTests : IAsyncLifetime
{
    private static readonly string s_noise = Convert.ToHexString(Bytes(200_000));
    private static readonly TestImage s_image =
        Of(Tar(FileEntry("base")), Tar(FileEntry("first"), FileEntry("rest", s_noise)));
    private static readonly Digest s_layer = s_image.Layers[1];
    private static readonly byte[] s_blob = s_image.Blobs[s_layer];

    private readonly TemporaryStore _store = new(new RegistryOptions
    {
        RetryDelay = TimeSpan.FromMilliseconds(1), StallTimeout = TimeSpan.FromMilliseconds(300), AttemptsMax = 2,
    });
    private FaultyRegistry _registry = null!;
    private ImageReference _reference = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _registry = await FaultyRegistry.StartAsync();
        _reference = _registry.Add("some/image:1", s_image);
    }

    public ValueTask DisposeAsync()
    {
        _store.Dispose();
        return _registry.DisposeAsync();
    }

    [Theory]
    [InlineData("digest", "corrupt: the content received has digest")]
    [InlineData("long", "corrupt: more than the")]
    [InlineData("short", "truncated: 1000 of")]
    [InlineData("stall", "unreachable: no answer for 0.3 s")]
    [InlineData("page", "the registry answered with a web page instead of the blob")]
    [InlineData("401", "unauthorized")]
    [InlineData("404", "not found: 404 Not Found")]
    [InlineData("429", "the registry answered 429 Too Many Requests")]
    [InlineData("500", "the registry answered 500 Internal Server Error")]
    public async Task A_failure_names_the_layer_and_the_image_with_its_registry_and_leaves_nothing(
        string fault, string cause)
    {
        _registry.Fault = context => AnswerAsync(context, fault);
        var error = await Assert.ThrowsAsync<RegistryException>(PullAsync);
        Assert.StartsWith(
            $"blob {s_layer} of image {_registry.Address}/some/image", error.Message, StringComparison.Ordinal);
        Assert.Contains($": {cause}", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
        Assert.Empty(_store.Store.Images);
        Assert.DoesNotContain(_store.Content, p => p.Contains(s_layer.Hex, StringComparison.Ordinal));
        Assert.DoesNotContain(_store.Content, p => p.StartsWith("tmp", StringComparison.Ordinal));
        _registry.Fault = _ => Task.FromResult(false);
        await AssertPulledAsync();
    }

    [Fact]
    public async Task A_layer_is_unpacked_while_it_comes()
    {
        _registry.Fault = async context =>
        {
            if (!IsLayer(context))
                return false;
            context.Response.ContentLength = s_blob.Length;
            await context.Response.Body.WriteAsync(s_blob.AsMemory(0, s_blob.Length / 2));
            await context.Response.Body.FlushAsync();
            await Wait.UntilAsync(() =>
                Directory.GetFiles(_store.Root + "/tmp", "first", SearchOption.AllDirectories).Length != 0);
            await context.Response.Body.WriteAsync(s_blob.AsMemory(s_blob.Length / 2));
            return true;
        };
        await AssertPulledAsync();
    }

    [Fact]
    public async Task A_download_that_starts_over_with_other_content_is_unpacked_again()
    {
        var isFirst = true;
        _registry.Fault = async context =>
        {
            if (!IsLayer(context) || !isFirst)
                return false;
            isFirst = false;
            context.Response.ContentLength = s_blob.Length;
            var other = s_blob.AsMemory(0, s_blob.Length / 2).ToArray();
            other[^1] ^= 1;
            await context.Response.Body.WriteAsync(other);
            _registry.Fault = async next =>
            {
                if (IsLayer(next))
                    await next.Response.Body.WriteAsync(s_blob);
                return IsLayer(next);
            };
            return true;
        };
        await AssertPulledAsync();
    }

    private static byte[] Bytes(int count)
    {
        var bytes = new byte[count];
        new Random(1).NextBytes(bytes);
        return bytes;
    }

    private static bool IsLayer(HttpContext context) =>
        context.Request.Path.Value!.EndsWith(s_layer.Hex, StringComparison.Ordinal);

    private static async Task<bool> AnswerAsync(HttpContext context, string fault)
    {
        if (!IsLayer(context))
            return false;
        if (int.TryParse(fault, out var status))
            context.Response.StatusCode = status;
        else if (fault == "page")
            await Results.Content("<html>Please log in</html>", "text/html").ExecuteAsync(context);
        else if (fault == "stall")
            await StallAsync(context);
        else
            await context.Response.Body.WriteAsync(new byte[SizeOf(fault)]);
        return true;
    }

    private static int SizeOf(string fault) => fault switch
    {
        "long" => s_blob.Length + 1,
        "short" => 1000,
        _ => s_blob.Length,
    };

    private static async Task StallAsync(HttpContext context)
    {
        context.Response.ContentLength = s_blob.Length;
        await context.Response.Body.FlushAsync();
        await Task.Delay(Timeout.Infinite, context.RequestAborted)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task<StoredImage> PullAsync() => _store.Store.PullAsync(_reference, null, null, Stop);

    private async Task AssertPulledAsync()
    {
        var image = await PullAsync();
        Assert.True(File.Exists(image.LayerDirectories[0] + "/first"));
        Assert.Equal(s_noise, await File.ReadAllTextAsync(image.LayerDirectories[0] + "/rest", Stop));
        Assert.DoesNotContain(_store.Content, p => p.StartsWith("tmp", StringComparison.Ordinal));
    }
}
