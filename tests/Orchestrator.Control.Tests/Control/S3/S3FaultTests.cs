using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Backups;
using Orchestrator.Control.S3;
using Orchestrator.Tests.Control.Backups;
using Xunit;

namespace Orchestrator.Tests.Control.S3;

[AfterGate]
public sealed class S3FaultTests : IAsyncLifetime
{
    private const int Part = 16 << 20;

    private static readonly S3Timing Quick = new S3Timing(TimeSpan.FromMicroseconds(100), Wait.Limit);
    private static readonly S3Timing Impatient = Quick with { Silence = TimeSpan.FromSeconds(2) };
    private static readonly byte[] Small = VolumeBackupFileTests.Noise(100_000);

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
        await PutAsync(file.Chunk(pieceBytes), Quick);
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
        await PutAsync([Small], Quick);
        await PutAsync([new byte[Part + 1]], Quick);
        Assert.Equal(4, _server.Bodies.Count);
        foreach (var (body, checksum, authorization) in _server.Bodies)
        {
            var expected = CryptographicOperations.HashData(HashAlgorithmName.MD5, body);
            Assert.Equal(Convert.ToBase64String(expected), checksum);
            Assert.Matches("SignedHeaders=([a-z-]+;)*content-md5;", authorization);
        }
    }

    [Theory]
    [InlineData(429, "TooManyRequests")]
    [InlineData(400, "RequestTimeout")]
    [InlineData(503, "SlowDown")]
    public async Task An_upload_outlasts_passing_errors(int status, string code)
    {
        FailAt(_ => true, 9, context => RefuseAsync(context, status, code));
        await PutAsync([Small], Quick);
        Assert.Equal(Small, _server.File);
    }

    [Fact]
    public async Task A_completion_that_fails_after_the_status_200_is_repeated()
    {
        FailAt(r => r is { Method: "POST", ContentLength: > 0 }, 2, c => RefuseAsync(c, 200, "InternalError"));
        await PutAsync([new byte[Part + 1]], Quick);
        Assert.Equal(Part + 1, _server.File.Length);
    }

    [Fact]
    public async Task A_completion_whose_answer_was_lost_counts()
    {
        LoseAnswerOfCompletion(storedBytes: Part + 1);
        Assert.Equal(Part + 1, await PutAsync([new byte[Part + 1]], Quick));
    }

    [Theory, InlineData(Part), InlineData(null)]
    public async Task An_unknown_upload_fails_unless_the_whole_file_is_there(int? storedBytes)
    {
        LoseAnswerOfCompletion(storedBytes);
        var error = await Assert.ThrowsAnyAsync<IOException>(() => PutAsync([new byte[Part + 1]], Quick));
        Assert.Equal("the S3 server answered 404 NoSuchUpload", error.Message);
    }

    [Theory]
    [InlineData(403, "AccessDenied", 1)]
    [InlineData(503, "SlowDown", 10)]
    public async Task A_lasting_error_is_reported(int status, string code, int attempts)
    {
        FailAt(_ => true, int.MaxValue, context => RefuseAsync(context, status, code));
        var error = await Assert.ThrowsAnyAsync<IOException>(() => PutAsync([Small], Quick));
        Assert.Equal(($"the S3 server answered {status} {code}", attempts), (error.Message, _server.Bodies.Count));
    }

    [Theory, InlineData(""), InlineData(" \n "), InlineData("<?xml version=\"1.0\"?>\n "), InlineData("<html/>")]
    public async Task A_completion_without_a_result_is_no_success(string answer)
    {
        FailAt(r => r is { Method: "POST", ContentLength: > 0 }, int.MaxValue, c => c.Response.WriteAsync(answer));
        var error = await Assert.ThrowsAnyAsync<IOException>(() => PutAsync([new byte[Part + 1]], Quick));
        Assert.StartsWith("the S3 server ", error.Message);
    }

    [Theory]
    [InlineData(403, "application/xml", "<Error><Code>No</Code><Message>the-token\nof the-key-id</Message></Error>",
        "403 No: *** of ***")]
    [InlineData(404, "text/html", "<html>the-token<br></html>", "404")]
    [InlineData(400, "application/xml", "the-token", "400")]
    public async Task An_error_is_one_line_without_the_key(int status, string type, string body, string expected)
    {
        FailAt(_ => true, 1, context => Results.Text(body, type, statusCode: status).ExecuteAsync(context));
        var error = await Assert.ThrowsAnyAsync<IOException>(() => PutAsync([Small], Quick));
        Assert.Equal($"the S3 server answered {expected}", error.Message);
    }

    [Theory, InlineData(301), InlineData(307)]
    public async Task A_redirect_is_not_followed(int status)
    {
        FailAt(_ => true, 1, context => Task.FromResult(
            (context.Response.StatusCode, context.Response.Headers.Location) = (status, $"{_server.Url}/other/a")));
        var error = await Assert.ThrowsAsync<IOException>(() => PutAsync([Small], Quick));
        Assert.Contains("check --region", error.Message);
        Assert.Single(_server.Requests);
    }

    [Theory, InlineData(200), InlineData(403)]
    public async Task An_endless_document_is_refused(int status)
    {
        FailAt(_ => true, 1, async context =>
        {
            context.Response.StatusCode = status;
            while (true)
                await context.Response.WriteAsync(new string(' ', 1 << 20), context.RequestAborted);
        });
        using var place = Place(Quick);
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => place.ListAsync("", Stop));
        Assert.Contains("has more than", error.Message);
    }

    [Theory, InlineData(""), InlineData("<html><br></html>")]
    [InlineData("<L><Contents><Size>large</Size></Contents></L>")]
    public async Task A_list_in_another_form_is_refused(string answer)
    {
        FailAt(_ => true, 1, context => context.Response.WriteAsync(answer));
        using var place = Place(Quick);
        var error = await Assert.ThrowsAnyAsync<IOException>(() => place.ListAsync("", Stop));
        Assert.Contains("in a form that S3 does not have", error.Message);
    }

    [Fact]
    public async Task A_list_that_stops_in_its_middle_is_asked_for_again()
    {
        FailAt(_ => true, 1, async context =>
        {
            await context.Response.WriteAsync("<ListBucketResult><Contents><Key>a</Key></Contents>");
            await StaySilentAsync(context);
        });
        using var place = Place(Impatient);
        Assert.Empty(await place.ListAsync("", Stop));
    }

    [Theory, InlineData("\"0123456789abcdef0123456789abcdef\""), InlineData("\"no_digits\"")]
    public async Task A_tag_need_not_be_a_checksum(string tag)
    {
        _server.Tag = tag;
        await PutAsync([Small], Quick);
        Assert.Equal(Small, await DownloadAsync(Quick));
    }

    [Fact]
    public async Task An_empty_file_is_read() => Assert.Empty(await DownloadAsync(Quick));

    [Fact]
    public async Task A_silent_server_is_asked_again()
    {
        FailAt(_ => true, 1, StaySilentAsync);
        await PutAsync([Small], Impatient);
        Assert.Equal(Small, _server.File);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_download_continues_after_a_broken_or_silent_connection(bool isSilent)
    {
        SendOnlyHalfOnce(isSilent ? StaySilentAsync : _ => Task.CompletedTask);
        Assert.Equal(Small, await DownloadAsync(isSilent ? Impatient : Quick));
    }

    [Fact]
    public async Task A_download_does_not_continue_in_another_file()
    {
        SendOnlyHalfOnce(_ => Task.FromResult(_server.Tag = "\"second\""));
        var error = await Assert.ThrowsAsync<S3RefusedException>(() => DownloadAsync(Quick));
        Assert.Equal("the S3 server answered 412", error.Message);
    }

    private S3Place Place(S3Timing timing) => new S3Place(
        "s3://backups", new S3Server(_server.Url, "", "the-key-id", "secret") { SessionToken = "the-token" }, timing);

    private async Task<long> PutAsync(IEnumerable<byte[]> pieces, S3Timing timing)
    {
        using var place = Place(timing);
        var content = pieces.Select(p => (ReadOnlyMemory<byte>)p).ToAsyncEnumerable();
        return await place.PutAsync("a", content, () => 0, Stop);
    }

    private async Task<byte[]> DownloadAsync(S3Timing timing)
    {
        using var place = Place(timing);
        await using var file = await place.ReadAsync("a", Stop);
        using var whole = new MemoryStream();
        await Task.Run(() => file.CopyTo(whole), Stop);
        return whole.ToArray();
    }

    private void LoseAnswerOfCompletion(int? storedBytes)
    {
        var attempts = 0;
        FailAt(r => r is { Method: "POST", ContentLength: > 0 } or { Method: "HEAD" }, int.MaxValue, async context =>
        {
            if (context.Request.Method == "HEAD")
                (context.Response.StatusCode, context.Response.ContentLength) =
                    (storedBytes is null ? 404 : 200, storedBytes);
            else if (attempts++ == 0)
                context.Abort();
            else
                await RefuseAsync(context, 404, "NoSuchUpload");
        });
    }

    private void SendOnlyHalfOnce(Func<HttpContext, Task> then)
    {
        _server.File = Small;
        FailAt(_ => true, 1, async context =>
        {
            (context.Response.ContentLength, context.Response.Headers.ETag) = (Small.Length, _server.Tag);
            await context.Response.Body.WriteAsync(Small.AsMemory(0, Small.Length / 2));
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
