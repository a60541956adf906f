using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using Orchestrator.Control.Backups;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

/// <summary>A real S3 server on loopback: SeaweedFS, with one empty bucket called "backups".</summary>
internal sealed class S3TestServer : IAsyncDisposable
{
    public const string AccessKey = "orc-key", SecretKey = "orc-very-secret";

    private static readonly string s_program = Path.Combine(SourceTree.Root, ".cache/seaweedfs/bin/weed");

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-s3-");
    private Process? _server;

    public string Url { get; private set; } = "";

    public static async Task<S3TestServer> StartAsync()
    {
        if (!File.Exists(s_program))
            Assert.Skip("needs SeaweedFS: scripts/conda.sh");
        var server = new S3TestServer();
        await server.RunAsync();
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            _server.Kill(entireProcessTree: true);
            await _server.WaitForExitAsync();
            _server.Dispose();
        }
        _directory.Delete(recursive: true);
    }

    private async Task RunAsync()
    {
        var settings = Path.Combine(_directory.FullName, "s3.json");
        await File.WriteAllTextAsync(settings, $$"""
            {"identities": [{"name": "orc",
             "credentials": [{"accessKey": "{{AccessKey}}", "secretKey": "{{SecretKey}}"}],
             "actions": ["Admin", "Read", "Write", "List"]}]}
            """);
        var port = TestPorts.Next();
        Url = $"http://127.0.0.1:{port}";
        _server = Process.Start(new ProcessStartInfo(s_program, Arguments(settings, port))
        {
            RedirectStandardError = true, RedirectStandardOutput = true,
        })!;
        _server.BeginErrorReadLine();
        _server.BeginOutputReadLine();
        await Wait.UntilAsync(async () => _server.HasExited || await IsReadyAsync());
        Assert.False(_server.HasExited, "the S3 server has ended");
    }

    // Returns the arguments of the server, which needs many ports. All of them are free ones, because other tests run
    // at the same time.
    private IEnumerable<string> Arguments(string settings, int port)
    {
        string[] ports =
        [
            "-master.port", "-master.port.grpc", "-volume.port", "-volume.port.grpc", "-filer.port", "-filer.port.grpc",
            "-s3.port.grpc", "-s3.port.iceberg",
        ];
        return
        [
            "-logtostderr", "server", "-dir", _directory.FullName, "-ip", "127.0.0.1", "-ip.bind", "127.0.0.1",
            "-filer", "-s3", "-s3.config", settings, "-master.volumeSizeLimitMB", "64", "-s3.port", $"{port}",
            .. ports.SelectMany(p => new[] { p, $"{TestPorts.Next()}" }),
        ];
    }

    // Returns whether the server works. This request creates the bucket.
    private async Task<bool> IsReadyAsync()
    {
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Put, $"{Url}/backups");
        var nothing = S3Signature.Hex(SHA256.HashData([]));
        S3Signature.Sign(request, nothing, new(Url, "", AccessKey, SecretKey), DateTimeOffset.UtcNow);
        try
        {
            using var answer = await client.SendAsync(request, ServerGroup.Deadline);
            return answer.IsSuccessStatusCode || answer.StatusCode == HttpStatusCode.Conflict;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
