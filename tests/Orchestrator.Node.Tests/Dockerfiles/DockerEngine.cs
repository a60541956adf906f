using System.Diagnostics;
using System.Text.Json;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Debian 13's Docker Engine with its own directories and socket. Its processes end with this test.</summary>
internal sealed class DockerEngine : IAsyncDisposable
{
    // The shell ends the engine when the input closes, which also happens if the test is killed.
    private const string Script =
        "unshare --net --mount --pid --fork --kill-child --mount-proc --propagation private dockerd \"$@\" "
        + ">/dev/null 2>&1 & cat >/dev/null; kill -9 $!; wait";

    private static readonly string s_peer = Path.Combine(SourceTree.Root, ".cache/docker");

    private readonly string _directory = Directory.CreateTempSubdirectory("orc-docker-").FullName;
    private readonly Process _process;

    private DockerEngine()
    {
        // Docker ignores `COPY --link` unless containerd keeps its images.
        File.WriteAllText($"{_directory}/daemon.json", """{"features": {"containerd-snapshotter": true}}""");
        _process = Start(
            "sh", "-c", Script, "sh", "--data-root", $"{_directory}/data", "--exec-root", $"{_directory}/run",
            "--pidfile", $"{_directory}/pid", "--config-file", $"{_directory}/daemon.json", "--host", Host, "--bridge",
            "none", "--iptables=false", "--ip-forward=false");
    }

    private string Host => $"unix://{_directory}/docker.sock";

    public static async Task<DockerEngine> StartAsync()
    {
        Assert.True(Directory.Exists(s_peer), "run scripts/docker-peer.sh");
        var engine = new DockerEngine();
        File.CreateSymbolicLink($"{engine._directory}/cli-plugins", $"{s_peer}/cli-plugins");
        await Wait.UntilAsync(async () => engine._process.HasExited || (await engine.TryRunAsync("info")).Code == 0);
        Assert.False(engine._process.HasExited, "dockerd has ended");
        return engine;
    }

    public async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output) = await TryRunAsync(arguments);
        return code == 0 ? output : throw new InvalidOperationException(output);
    }

    public async Task<(int Code, string Output)> TryRunAsync(params string[] arguments)
    {
        using var docker = Start($"{s_peer}/bin/docker", arguments);
        var error = docker.StandardError.ReadToEndAsync();
        var output = await docker.StandardOutput.ReadToEndAsync();
        await docker.WaitForExitAsync();
        return (docker.ExitCode, docker.ExitCode == 0 ? output : await error);
    }

    /// <summary>Builds with BuildKit, and returns a tar with the files of the result, or null if the build fails.
    /// </summary>
    public async Task<Stream?> ExportAsync(params string[] arguments)
    {
        var tar = $"{_directory}/result.tar";
        var (code, _) = await TryRunAsync(["build", "--network", "none", "-o", $"type=tar,dest={tar}", .. arguments]);
        return code == 0 ? new MemoryStream(await File.ReadAllBytesAsync(tar)) : null;
    }

    /// <summary>Builds with BuildKit, and returns the config of the image.</summary>
    public async Task<ExecutionParameters> ReadConfigAsync(params string[] arguments)
    {
        await RunAsync(["build", "--network", "none", "-t", "built", .. arguments]);
        var config = await RunAsync("inspect", "--format", "{{json .Config}}", "built");
        return JsonSerializer.Deserialize(config, OciJson.Default.ExecutionParameters)!;
    }

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync();
        _process.Dispose();
        for (var attempt = 0; Directory.Exists(_directory) && attempt < 50; attempt++)
        {
            using var remove = Process.Start("rm", ["-rf", _directory]);
            await remove.WaitForExitAsync();
        }
    }

    private Process Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["DOCKER_HOST"] = Host;
        start.Environment["PATH"] = $"{s_peer}/bin:{start.Environment["PATH"]}";
        start.Environment["DOCKER_CONFIG"] = _directory;
        return Process.Start(start)!;
    }
}
