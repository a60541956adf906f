using Orchestrator.Control.Backups;
using Orchestrator.Control.S3;
using Xunit;

namespace Orchestrator.Tests.Control.S3;

/// <summary>The SDK reads its surroundings only once, so this test needs a process of its own.</summary>
[AfterGate]
public sealed class S3SurroundingsTests
{
    private const string Marker = "orc-aws-settings";

    [Fact]
    public async Task The_SDK_reads_no_settings_of_the_machine()
    {
        var calls = await SystemCallTrace.AllOfTestAsync($"{GetType()}.{nameof(All_requests_are_made)}", "openat");

        Assert.Contains(calls, call => call.Text.Contains("AWSSDK.S3.dll"));
        Assert.DoesNotContain(calls, call => call.Text.Contains(Marker) && !call.Text.Contains("O_WRONLY"));
    }

    [Fact(Explicit = true)]
    public async Task All_requests_are_made()
    {
        await using var server = await FaultyS3Server.StartAsync();
        server.Fault = context =>
        {
            context.Response.StatusCode = server.Requests.Count == 1 ? 503 : 200;
            return Task.FromResult(server.Requests.Count == 1);
        };
        await using var other = await FaultyS3Server.StartAsync();
        var directory = Directory.CreateTempSubdirectory("orc-s3-");
        try
        {
            Mislead(Path.Combine(directory.FullName, Marker), other.Url);
            await UseAsync(new S3Server(server.Url, "", "id", "secret"), TestContext.Current.CancellationToken);
        }
        finally
        {
            directory.Delete(recursive: true);
        }

        Assert.Empty(other.Requests);
        Assert.Equal(9, server.Requests.Count);
        Assert.All(server.Requests, each => Assert.Matches(@"=id/\d+/us-east-1/", each.Headers["Authorization"]));
    }

    private static void Mislead(string file, string url)
    {
        File.WriteAllText(file, $"[default]\nregion = other\nendpoint_url = {url}\n");
        foreach (var (name, value) in new Dictionary<string, string>
        {
            ["CONFIG_FILE"] = file, ["SHARED_CREDENTIALS_FILE"] = file, ["ENDPOINT_URL"] = url,
            ["EC2_METADATA_SERVICE_ENDPOINT"] = url, ["CONTAINER_CREDENTIALS_FULL_URI"] = url, ["REGION"] = "other",
            ["ACCESS_KEY_ID"] = "other", ["SECRET_ACCESS_KEY"] = "other", ["DEFAULTS_MODE"] = "auto",
            ["USE_FIPS_ENDPOINT"] = "true", ["USE_DUALSTACK_ENDPOINT"] = "true",
        })
            Environment.SetEnvironmentVariable($"AWS_{name}", value);
    }

    private static async Task UseAsync(S3Server server, CancellationToken stop)
    {
        using var place = new S3Place("s3://backups", server, S3Timing.Usual with { FirstPause = TimeSpan.Zero });
        await place.PutAsync("a", new byte[17 << 20], stop);
        await place.PutAsync("a", new byte[1], stop);
        await place.ReadPartAsync("a", 0, new byte[1], stop);
        await place.ListAsync("", stop);
        await place.DeleteAsync("a", stop);
    }
}
