using System.Diagnostics;
using Google.Protobuf;
using Orchestrator.Model;

namespace Orchestrator.Control.Web;

/// <summary>The process <c>orcd web</c>. Strangers can reach it, so it has neither root nor credentials of the cluster.
/// It ends when its standard input closes, so it does not outlive a killed server.</summary>
internal sealed class WebProcess : IAsyncDisposable
{
    private const int User = 61_103, FirstFreePort = 1024;
    private const long HeapBytes = 384 << 20;
    private static readonly TimeSpan s_start = TimeSpan.FromSeconds(25);

    private readonly Process _process;

    private WebProcess(Process process) => _process = process;

    /// <summary>Runs the process until it ends or is cancelled.</summary>
    /// <exception cref="IOException">It does not listen, or has ended.</exception>
    public static async Task RunAsync(WebSettings settings, Action listens, CancellationToken cancellation)
    {
        await using var web = new WebProcess(Process.Start(Command(settings.Listener.Port))!);
        var process = web._process;
        settings.WriteDelimitedTo(process.StandardInput.BaseStream);
        // The first line is empty, or the reason of a failure.
        var problem = await process.StandardOutput.ReadLineAsync(cancellation).AsTask()
            .WaitAsync(s_start, cancellation);
        if (problem != "")
            throw new IOException(problem ?? "its process did not start; see the log of the server");
        listens();
        await process.WaitForExitAsync(cancellation);
        throw new IOException($"its process ended with code {process.ExitCode}");
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private static ProcessStartInfo Command(int port)
    {
        string[] ports = port < FirstFreePort ? ["--inh-caps=+net_bind_service", "--ambient-caps=+net_bind_service"]
            : [];
        string[] user = Environment.IsPrivilegedProcess
            ? [$"--reuid={User}", $"--regid={User}", "--clear-groups", .. ports] : [];
        // A flood of requests must not take the processors from Raft, or make the kernel kill the server.
        var start = new ProcessStartInfo("nice",
        [
            "-n", "5", "choom", "-n", "500", "--", "setpriv", .. user, "--no-new-privs", Environment.ProcessPath!,
            "web",
        ])
        { RedirectStandardInput = true, RedirectStandardOutput = true, WorkingDirectory = "/" };
        foreach (var name in start.Environment.Keys.Where(name => name is not ("PATH" or "DOTNET_ROOT")).ToList())
            start.Environment.Remove(name);
        (start.Environment["HOME"], start.Environment["DOTNET_EnableDiagnostics"]) = ("/", "0");
        start.Environment["DOTNET_GCHeapHardLimit"] = $"{HeapBytes:x}";
        return start;
    }
}
