using System.Diagnostics;
using System.Text.RegularExpressions;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Oci;

/// <summary>Runs Debian's docker-registry as a child process on a free port. Its storage is deleted when it
/// ends.</summary>
internal sealed partial class DebianRegistry : IDisposable
{
    private readonly Process _process;

    private DebianRegistry(Process process, DirectoryInfo directory, string address) => (_process, Directory, Address) = (process, directory, address);

    /// <summary>The address, such as "127.0.0.1:5000".</summary>
    public string Address { get; }

    public DirectoryInfo Directory { get; }

    public ImageReference Reference(string name) => ImageReference.Parse($"{Address}/{name}");

    /// <param name="users">The lines of an htpasswd file; null if everybody may push.</param>
    public static async Task<DebianRegistry> StartAsync(string? users = null)
    {
        const string program = "/usr/bin/docker-registry";
        if (!File.Exists(program))
            Assert.Skip("needs Debian's docker-registry");
        var directory = System.IO.Directory.CreateTempSubdirectory("orc-registry-");
        var config = Path.Combine(directory.FullName, "config.yml");
        File.WriteAllText(config, $$"""
            version: 0.1
            log: { level: info }
            storage: { filesystem: { rootdirectory: {{directory.FullName}}/data }, delete: { enabled: true } }
            http: { addr: "127.0.0.1:0" }
            {{(users is null ? "" : $"auth: {{ htpasswd: {{ realm: test, path: {directory.FullName}/users }} }}")}}
            """);
        File.WriteAllText(Path.Combine(directory.FullName, "users"), users ?? "");
        var process = Process.Start(new ProcessStartInfo(program, ["serve", config]) { RedirectStandardError = true, RedirectStandardOutput = true })!;
        // The test must not continue on the thread that reads the output, because Dispose waits for that thread.
        var address = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data is null)
                address.TrySetException(new InvalidOperationException("docker-registry ended without listening"));
            else if (ListeningPattern().Match(line.Data) is { Success: true } match)
                address.TrySetResult(match.Groups[1].Value);
        };
        process.BeginErrorReadLine();
        process.BeginOutputReadLine();
        return new DebianRegistry(process, directory, await address.Task);
    }

    /// <summary>The file in which the registry keeps a blob.</summary>
    public string BlobFile(Digest digest) =>
        Path.Combine(Directory.FullName, "data/docker/registry/v2/blobs", digest.Algorithm, digest.Hex[..2], digest.Hex, "data");

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        Directory.Delete(recursive: true);
    }

    [GeneratedRegex(@"listening on (127\.0\.0\.1:\d+)")]
    private static partial Regex ListeningPattern();
}
