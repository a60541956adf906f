using System.Diagnostics;
using System.Formats.Tar;
using System.Text.Json;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Debian's Docker Engine with its own directories and socket. Its processes end with this test.</summary>
internal sealed class DockerEngine : IAsyncDisposable
{
    // The shell ends the engine when the input closes, which also happens if the test is killed.
    private const string Script =
        "unshare --net --mount --pid --fork --kill-child --mount-proc --propagation private dockerd \"$@\" "
        + ">/dev/null 2>&1 & cat >/dev/null; kill -9 $!; wait";

    private readonly string _directory = Directory.CreateTempSubdirectory("orc-docker-").FullName;
    private readonly Process _process;

    private DockerEngine() => _process = Start(
        "sh", "-c", Script, "sh", "--data-root", $"{_directory}/data", "--exec-root", $"{_directory}/run", "--pidfile",
        $"{_directory}/pid", "--host", Host, "--bridge", "none", "--iptables=false", "--ip-forward=false");

    private string Host => $"unix://{_directory}/docker.sock";

    public static async Task<DockerEngine> StartAsync()
    {
        if (!File.Exists("/usr/sbin/dockerd"))
            Assert.Skip("needs docker.io");
        var engine = new DockerEngine();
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
        using var docker = Start("docker", arguments);
        var error = docker.StandardError.ReadToEndAsync();
        var output = await docker.StandardOutput.ReadToEndAsync();
        await docker.WaitForExitAsync();
        return (docker.ExitCode, docker.ExitCode == 0 ? output : await error);
    }

    /// <summary>Returns the config of an image, and the files of its layers in the form of `BuilderLab`.</summary>
    public async Task<(ImageConfig Config, IReadOnlyList<IReadOnlyList<string>> Layers)> ReadAsync(string image)
    {
        var saved = Path.Combine(_directory, "saved");
        await RunAsync("save", "-o", saved + ".tar", image);
        Directory.CreateDirectory(saved);
        await TarFile.ExtractToDirectoryAsync(saved + ".tar", saved, overwriteFiles: true);
        using var manifest = JsonDocument.Parse(await File.ReadAllBytesAsync($"{saved}/manifest.json"));
        var first = manifest.RootElement[0];
        var document = File.ReadAllBytes($"{saved}/{first.GetProperty("Config").GetString()}");
        var config = JsonSerializer.Deserialize(document, OciJson.Default.ImageConfig)!;
        var layers = first.GetProperty("Layers").EnumerateArray()
            .Select(l => Files($"{saved}/{l.GetString()}")).ToList();
        Directory.Delete(saved, recursive: true);
        return (config, layers);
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

    private static IReadOnlyList<string> Files(string tar)
    {
        using var reader = new TarReader(File.OpenRead(tar));
        var files = new List<(string Path, string Text)>();
        while (reader.GetNextEntry() is { } entry)
        {
            var path = entry.Name.TrimEnd('/');
            var name = Path.GetFileName(path);
            var kind = entry.EntryType switch
            {
                TarEntryType.Directory => "d",
                TarEntryType.SymbolicLink => "l",
                TarEntryType.RegularFile or TarEntryType.V7RegularFile or TarEntryType.HardLink => "f",
                _ => "o",
            };
            if (name.StartsWith(".wh.", StringComparison.Ordinal))
                files.Add((path.Replace(".wh.", "", StringComparison.Ordinal), "w 0 0:0"));
            else
                files.Add((path, $"{kind} {Convert.ToString((int)entry.Mode, 8)} {entry.Uid}:{entry.Gid}"));
        }
        return [.. files.OrderBy(f => f.Path, StringComparer.Ordinal).Select(f => $"{f.Text} {f.Path}")];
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
        start.Environment["DOCKER_BUILDKIT"] = "0";
        start.Environment["DOCKER_CONFIG"] = _directory;
        return Process.Start(start)!;
    }
}
