using System.Diagnostics;
using System.Net;
using Orchestrator.Control.S3;
using Orchestrator.Outside;
using Xunit;

namespace Orchestrator.Tests.Control.S3;

/// <summary>A real S3 server on loopback: SeaweedFS, with one empty bucket called "backups".</summary>
internal sealed class S3TestServer : IAsyncDisposable
{
    public const string AccessKey = "orc-key", SecretKey = "orc-very-secret";

    private static readonly string Program = Path.Combine(SourceTree.Root, ".cache/seaweedfs/bin/weed");

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-s3-");
    private Process? _server;

    public string Url { get; private set; } = "";

    public S3Bucket OpenBucket() =>
        new S3Bucket("backups", new S3Server(Url, "", AccessKey, SecretKey), S3Timing.Usual, EnvironmentProxy.Current);

    public static async Task<S3TestServer> StartAsync()
    {
        if (!File.Exists(Program))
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
        _server = Process.Start(new ProcessStartInfo(Program, Arguments(settings, port))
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
        using var bucket = OpenBucket();
        try
        {
            await bucket.SendOnceAsync(s3 => s3.PutBucketAsync(bucket.Name, ServerGroup.Deadline));
            return true;
        }
        catch (IOException e)
        {
            return e is S3RefusedException { Status: HttpStatusCode.Conflict };
        }
    }
}
