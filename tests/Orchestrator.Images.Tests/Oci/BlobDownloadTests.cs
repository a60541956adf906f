using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Http;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class BlobDownloadTests : IAsyncLifetime
{
    // It has four ranges.
    private static readonly byte[] s_large = Bytes(30_000_000);
    private static readonly byte[] s_small = Bytes(3_500_000);
    private static readonly RegistryOptions s_options = new() { RetryDelay = TimeSpan.FromMilliseconds(1) };

    private static readonly RegistryOptions s_impatient =
        s_options with { StallTimeout = TimeSpan.FromMilliseconds(300), AttemptsMax = 10, RangesAfter = TimeSpan.Zero };

    private readonly ConcurrentQueue<string> _ranges = new();
    private FaultyRegistry _registry = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _registry = await FaultyRegistry.StartAsync();

    public ValueTask DisposeAsync() => _registry.DisposeAsync();

    [Fact]
    public async Task A_large_blob_comes_over_several_connections_at_the_same_time()
    {
        var together = new CountdownEvent(4);
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _registry.Fault = async context =>
        {
            if (await StallFirstAsync(context))
                return true;
            var (from, to) = await StartAsync(context, s_large);
            // No range is complete before four have begun.
            if (together.Signal())
                all.SetResult();
            await all.Task.WaitAsync(Stop);
            await context.Response.Body.WriteAsync(s_large.AsMemory(from, to - from));
            return true;
        };
        Assert.Equal(s_large, await DownloadAsync(s_large, s_options with { RangesAfter = TimeSpan.Zero }));
        Assert.Equal(5, _ranges.Count);
    }

    [Fact]
    public async Task A_stalled_range_continues_on_a_new_connection()
    {
        const int second = 1000 + (8 << 20);
        var stalls = 1;
        _registry.Fault = async context =>
        {
            if (await StallFirstAsync(context))
                return true;
            var (from, to) = await StartAsync(context, s_large);
            if (from != second || Interlocked.Decrement(ref stalls) < 0)
                await context.Response.Body.WriteAsync(s_large.AsMemory(from, to - from));
            else
                await StallAsync(context, s_large.AsMemory(from, 1000));
            return true;
        };
        Assert.Equal(s_large, await DownloadAsync(s_large, s_impatient));
        Assert.Contains($"bytes={second + 1000}-{second + (8 << 20) - 1}", _ranges);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(416)]
    public async Task A_registry_that_refuses_ranges_sends_a_large_blob_as_a_whole(int status)
    {
        _registry.Fault = async context =>
        {
            if (await StallFirstAsync(context))
                return true;
            context.Response.StatusCode = context.Request.Headers.Range.Count > 0 ? status : 200;
            if (context.Response.StatusCode == 200)
                await context.Response.Body.WriteAsync(s_large, context.RequestAborted);
            return true;
        };
        Assert.Equal(s_large, await DownloadAsync(s_large, s_options with { RangesAfter = TimeSpan.Zero }));
    }

    [Fact]
    public async Task A_stalled_download_continues_on_a_new_connection()
    {
        var stalls = 1;
        _registry.Fault = async context =>
        {
            var (from, to) = await StartAsync(context, s_small);
            if (Interlocked.Decrement(ref stalls) < 0)
                await context.Response.Body.WriteAsync(s_small.AsMemory(from));
            else
                await StallAsync(context, s_small.AsMemory(0, 1000));
            return true;
        };
        Assert.Equal(s_small, await DownloadAsync(s_small, s_impatient));
        Assert.Equal(["", "bytes=1000-"], _ranges);
    }

    [Theory]
    [InlineData(true, "bytes=1000-")]
    [InlineData(false, "bytes=1000-", "")]
    public async Task A_download_continues_what_another_source_has_begun(bool isRight, params string[] ranges)
    {
        _registry.Fault = async context =>
        {
            var (from, to) = await StartAsync(context, s_small);
            await context.Response.Body.WriteAsync(s_small.AsMemory(from));
            return true;
        };
        var begun = isRight ? s_small[..1000] : new byte[1000];
        Assert.Equal(s_small, await DownloadAsync(s_small, s_options, begun));
        Assert.Equal(ranges, _ranges);
    }

    [Fact]
    public async Task A_download_may_break_often_while_it_progresses()
    {
        const int part = 500_000;
        _registry.Fault = async context =>
        {
            var (from, to) = await StartAsync(context, s_small);
            await context.Response.Body.WriteAsync(s_small.AsMemory(from, Math.Min(part, to - from)));
            // The response is too short, except for the last one.
            return true;
        };
        Assert.Equal(s_small, await DownloadAsync(s_small, s_options with { AttemptsMax = 3 }));
        Assert.True(_ranges.Count >= s_small.Length / part);
    }

    [Theory]
    [InlineData(429)]
    [InlineData(503)]
    public async Task A_registry_that_names_a_time_is_asked_again_after_it(int status)
    {
        var time = new ManualTime();
        var refusals = 1;
        _registry.Fault = async context =>
        {
            if (Interlocked.Decrement(ref refusals) < 0)
                await context.Response.Body.WriteAsync(s_small);
            else
                (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (status, "40");
            return true;
        };
        var download = DownloadAsync(s_small, s_options with { Time = time });
        Assert.Equal(TimeSpan.FromSeconds(40), await time.NextTimerAsync(Stop));
        Assert.Single(_registry.Requests);
        time.Advance(TimeSpan.FromSeconds(40));
        Assert.Equal(s_small, await download);
    }

    [Fact]
    public async Task A_registry_that_names_a_long_time_is_not_waited_for()
    {
        _registry.Fault = context =>
        {
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (429, "3600");
            return Task.FromResult(true);
        };
        var error = await Assert.ThrowsAsync<RegistryException>(() => DownloadAsync(s_small, s_options));
        Assert.Equal(HttpStatusCode.TooManyRequests, error.Status);
        Assert.EndsWith(
            "the registry answered 429 Too Many Requests; it asks to wait for 3600 s", error.Message,
            StringComparison.Ordinal);
        Assert.Single(_registry.Requests);
    }

    private static byte[] Bytes(int count)
    {
        var bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }

    /// <param name="content">The content of the blob.</param>
    /// <param name="options">The options of the client.</param>
    /// <param name="begun">The content that is in the file before the download.</param>
    private async Task<byte[]> DownloadAsync(byte[] content, RegistryOptions options, byte[]? begun = null)
    {
        using var client = new RegistryClient(options);
        var path = Path.GetTempFileName();
        await using var file = new FileStream(
            path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, 0, FileOptions.DeleteOnClose);
        await using var destination = new ArrivingBlobStream(file);
        destination.Write(begun);
        var blob = new Descriptor { Digest = Digest.Of(content), Size = content.Length };
        await client.DownloadBlobAsync(_registry.Reference("some/image:1"), blob, destination, null, Stop);
        var received = new byte[file.Length];
        file.Position = 0;
        await file.ReadExactlyAsync(received, Stop);
        return received;
    }

    /// <summary>Answers the first request with 1000 bytes of the large blob, and offers ranges.</summary>
    private async Task<bool> StallFirstAsync(HttpContext context)
    {
        if (!_ranges.IsEmpty)
            return false;
        context.Response.Headers.AcceptRanges = "bytes";
        await StartAsync(context, s_large);
        await StallAsync(context, s_large.AsMemory(0, 1000));
        return true;
    }

    /// <summary>Sends the header of a response.</summary>
    /// <returns>The first position and the end of the requested range.</returns>
    private async Task<(int From, int To)> StartAsync(HttpContext context, byte[] content)
    {
        _ranges.Enqueue(context.Request.Headers.Range.ToString());
        var range = context.Request.GetTypedHeaders().Range?.Ranges.First();
        var (from, to) = ((int)(range?.From ?? 0), (int)(range?.To + 1 ?? content.Length));
        if (range is not null)
        {
            context.Response.StatusCode = 206;
            context.Response.Headers.ContentRange = $"bytes {from}-{to - 1}/{content.Length}";
        }
        await context.Response.Body.FlushAsync();
        return (from, to);
    }

    /// <summary>Sends some content, and then nothing until the client disconnects.</summary>
    private static async Task StallAsync(HttpContext context, ReadOnlyMemory<byte> content)
    {
        await context.Response.Body.WriteAsync(content);
        await context.Response.Body.FlushAsync();
        await Task.Delay(Timeout.Infinite, context.RequestAborted)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
