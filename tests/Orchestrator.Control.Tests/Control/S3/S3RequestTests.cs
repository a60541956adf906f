using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Backups;
using Orchestrator.Control.S3;
using Orchestrator.Model;
using Orchestrator.Outside;
using Xunit;

namespace Orchestrator.Tests.Control.S3;

/// <summary>The server acts as a proxy here, so it gets the requests for all host names.</summary>
[AfterGate]
public sealed class S3RequestTests : IAsyncLifetime
{
    private static readonly BackupSecrets Secrets =
        new BackupSecrets("correct horse", "id", "secret") { SessionToken = "token" };

    private FaultyS3Server _server = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _server = await FaultyS3Server.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("http://s3.test", "backups", "http://s3.test/backups")]
    [InlineData("http://backups.test/", "backups", "http://backups.test/backups")]
    [InlineData("http://s3.test:9000/below", "Old_Name.1", "http://s3.test:9000/below/Old_Name.1")]
    [InlineData("http://{bucket}.s3.test:9000", "backups", "http://backups.s3.test:9000")]
    public async Task The_endpoint_decides_where_the_bucket_is_named(string endpoint, string bucket, string expected)
    {
        using var place = Open($"s3://{bucket}/a b", endpoint);
        await place.PutAsync("c", new byte[1], Stop);
        Assert.Equal($"{expected}/a%20b/c", Assert.Single(_server.Requests).Url);
    }

    [Theory, InlineData("http://{bucket}.s3.test", true), InlineData("http://s3.test", false)]
    public void Restic_names_the_bucket_in_the_same_way(string endpoint, bool isInHost)
    {
        var plan = new BackupPlan { Place = "s3://backups", Endpoint = endpoint };
        var restic = new ResticSettings(plan, Secrets, "data").StartOf(["check"]);
        Assert.Equal("s3:http://s3.test/backups/data", restic.Variables.ToDictionary()["RESTIC_REPOSITORY"]);
        Assert.Equal(isInHost, restic.Arguments.Contains("--option=s3.bucket-lookup=dns"));
    }

    [Theory]
    [InlineData("http://{bucket}.s3.test", "my.backups", "", "leave it out")]
    [InlineData("http://{bucket}.127.0.0.1", "backups", "", "leave it out")]
    [InlineData("http://s3.{bucket}.test", "backups", "", "is no URL")]
    [InlineData("s3.test", "backups", "", "is no URL")]
    [InlineData("http://id:secret@{bucket}.s3.test", "backups", "", "must not contain a key")]
    [InlineData("http://s3.test", "backups", "no region", "--region is wrong")]
    public void A_wrong_address_is_refused(string endpoint, string bucket, string region, string expected) =>
        Assert.Contains(
            expected, Assert.Throws<InvalidDataException>(() => Open($"s3://{bucket}", endpoint, region)).Message);

    [Fact]
    public async Task An_upload_is_plain_and_signed_with_the_region_and_the_token()
    {
        using var place = Open("s3://backups", "http://s3.test", "fsn1");
        await place.PutAsync("small", new byte[1], Stop);
        await place.PutAsync("large", new byte[17 << 20], Stop);

        Assert.Equal(5, _server.Requests.Count);
        foreach (var (_, headers) in _server.Requests)
        {
            Assert.Matches(@"=id/\d+/fsn1/s3/.*;x-amz-security-token", headers["Authorization"]);
            Assert.Equal("token", headers["x-amz-security-token"]);
            Assert.Matches("^[0-9a-f]{64}$", headers["x-amz-content-sha256"]);
            Assert.DoesNotMatch("(?i)checksum|trailer|encoding|expect", string.Join(' ', headers.Keys));
        }
    }

    [Fact]
    public async Task A_list_has_all_pages()
    {
        _server.Fault = async context =>
        {
            var isFirst = context.Request.Query["continuation-token"] != "a+/=";
            await context.Response.WriteAsync(
                $"<ListBucketResult><Contents><Key>p/data/{(isFirst ? 'a' : 'b')}</Key><Size>7</Size></Contents>"
                + $"{(isFirst ? "<NextContinuationToken>a+/=</NextContinuationToken>" : "")}</ListBucketResult>");
            return true;
        };
        using var place = Open("s3://backups/p", "http://s3.test");

        Assert.Equal(
            new Dictionary<string, long> { ["data/a"] = 7, ["data/b"] = 7 }, await place.ListSizesAsync("data", Stop));
    }

    private S3Place Open(string url, string endpoint, string region = "")
    {
        var server = Secrets.ServerOf(new BackupPlan { Endpoint = endpoint, Region = region });
        var proxy = new EnvironmentProxy(name => name == "ALL_PROXY" ? _server.Url : null);
        return new S3Place(url, server, S3Timing.Usual, proxy);
    }
}
