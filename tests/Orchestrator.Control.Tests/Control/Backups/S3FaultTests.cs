using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Backups;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class S3FaultTests : IAsyncLifetime
{
    private const int Part = 16 << 20;

    private static readonly S3Timing s_quick = new(TimeSpan.FromMicroseconds(100), Wait.Limit);
    private static readonly S3Timing s_impatient = s_quick with { Silence = TimeSpan.FromSeconds(2) };
    private static readonly byte[] s_small = VolumeBackupFileTests.Noise(100_000);

    private FaultyS3Server _server = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _server = await FaultyS3Server.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(2 * Part + 5, 70_001, new[] { Part, Part, 5 })]
    [InlineData(2 * Part, 2 * Part, new[] { Part, Part })]
    public async Task All_parts_but_the_last_have_one_size(int size, int pieceBytes, int[] parts)
    {
        var file = VolumeBackupFileTests.Noise(size);
        await PutAsync(file.Chunk(pieceBytes), s_quick);
        Assert.Equal(parts, _server.Parts.Values.Select(p => p.Length));
        Assert.True(file.AsSpan().SequenceEqual(_server.File));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(150)]
    [InlineData(850)]
    [InlineData(1500)]
    public void The_parts_are_large_enough_for_the_volume(long gibibytes) =>
        Assert.InRange(S3Upload.PartBytesFor(gibibytes << 30), Math.Max(Part, (gibibytes << 30) / 10_000), 10 * Part);

    [Fact]
    public async Task Each_body_has_a_signed_checksum()
    {
        await PutAsync([s_small], s_quick);
        await PutAsync([new byte[Part + 1]], s_quick);
        Assert.Equal(4, _server.Bodies.Count);
        foreach (var (body, checksum, authorization) in _server.Bodies)
        {
            var expected = CryptographicOperations.HashData(HashAlgorithmName.MD5, body);
            Assert.Equal(Convert.ToBase64String(expected), checksum);
            Assert.Contains("SignedHeaders=content-md5;", authorization, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(429, "TooManyRequests")]
    [InlineData(400, "RequestTimeout")]
    [InlineData(503, "SlowDown")]
    public async Task An_upload_outlasts_passing_errors(int status, string code)
    {
        FailAt(_ => true, 9, context => RefuseAsync(context, status, code));
        await PutAsync([s_small], s_quick);
        Assert.Equal(s_small, _server.File);
    }

    [Fact]
    public async Task A_completion_that_fails_after_the_status_200_is_repeated()
    {
        FailAt(r => r is { Method: "POST", ContentLength: > 0 }, 2, c => RefuseAsync(c, 200, "InternalError"));
        await PutAsync([new byte[Part + 1]], s_quick);
        Assert.Equal(Part + 1, _server.File.Length);
    }

    [Theory]
    [InlineData(403, "AccessDenied", 1)]
    [InlineData(503, "SlowDown", 10)]
    public async Task A_lasting_error_is_reported(int status, string code, int attempts)
    {
        FailAt(_ => true, int.MaxValue, context => RefuseAsync(context, status, code));
        var error = await Assert.ThrowsAnyAsync<IOException>(() => PutAsync([s_small], s_quick));
        Assert.Equal(($"the S3 server answered {status} {code}", attempts), (error.Message, _server.Bodies.Count));
    }

    [Fact]
    public async Task A_silent_server_is_asked_again()
    {
        FailAt(_ => true, 1, StaySilentAsync);
        await PutAsync([s_small], s_impatient);
        Assert.Equal(s_small, _server.File);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_download_continues_after_a_broken_or_silent_connection(bool isSilent)
    {
        SendOnlyHalfOnce(isSilent ? StaySilentAsync : _ => Task.CompletedTask);
        Assert.Equal(s_small, await DownloadAsync(isSilent ? s_impatient : s_quick));
    }

    [Fact]
    public async Task A_download_does_not_continue_in_another_file()
    {
        SendOnlyHalfOnce(_ => Task.FromResult(_server.Tag = "\"second\""));
        var error = await Assert.ThrowsAsync<IOException>(() => DownloadAsync(s_quick));
        Assert.Equal("the S3 server answered 412", error.Message);
    }

    private S3Place Place(S3Timing timing) => new("s3://backups", new(_server.Url, "", "key", "secret"), timing);

    private async Task PutAsync(IEnumerable<byte[]> pieces, S3Timing timing)
    {
        using var place = Place(timing);
        await place.PutAsync("a", pieces.Select(p => (ReadOnlyMemory<byte>)p).ToAsyncEnumerable(), () => 0, Stop);
    }

    private async Task<byte[]> DownloadAsync(S3Timing timing)
    {
        using var place = Place(timing);
        await using var file = await place.ReadAsync("a", Stop);
        using var whole = new MemoryStream();
        await Task.Run(() => file.CopyTo(whole), Stop);
        return whole.ToArray();
    }

    private void SendOnlyHalfOnce(Func<HttpContext, Task> then)
    {
        _server.File = s_small;
        FailAt(_ => true, 1, async context =>
        {
            (context.Response.ContentLength, context.Response.Headers.ETag) = (s_small.Length, _server.Tag);
            await context.Response.Body.WriteAsync(s_small.AsMemory(0, s_small.Length / 2));
            await then(context);
        });
    }

    private void FailAt(Func<HttpRequest, bool> isChosen, int times, Func<HttpContext, Task> answer) =>
        _server.Fault = async context =>
        {
            if (!isChosen(context.Request) || Interlocked.Decrement(ref times) < 0)
                return false;
            await answer(context);
            return true;
        };

    private static Task RefuseAsync(HttpContext context, int status, string code)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsync($"<Error><Code>{code}</Code></Error>");
    }

    private static Task StaySilentAsync(HttpContext context) => Task.Delay(Timeout.Infinite, context.RequestAborted);
}
