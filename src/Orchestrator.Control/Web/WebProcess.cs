using Google.Protobuf;
using Orchestrator.Linux;
using Orchestrator.Linux.Confining;
using Orchestrator.Model;

namespace Orchestrator.Control.Web;

/// <summary>The process <c>orcd web</c>. Strangers can reach it, so it has neither root nor credentials of the cluster.
/// It ends when its standard input closes, so it does not outlive a killed server.</summary>
internal static class WebProcess
{
    private const int User = 61_103, FirstFreePort = 1024;
    private const long HeapBytes = 384 << 20;
    private static readonly TimeSpan s_start = TimeSpan.FromSeconds(25);

    /// <summary>Runs the process until it ends or is cancelled.</summary>
    /// <exception cref="IOException">It does not listen, or has ended.</exception>
    public static async Task RunAsync(WebSettings settings, Action listens, CancellationToken cancellation)
    {
        await using var process = new PipedProcess(Command(settings.Listener.Port));
        settings.WriteDelimitedTo(process.Input);
        using var output = new StreamReader(process.Output, leaveOpen: true);
        // The first line is empty, or the reason of a failure.
        var problem = await output.ReadLineAsync(cancellation).AsTask().WaitAsync(s_start, cancellation);
        if (problem != "")
            throw new IOException(problem ?? "its process did not start; see the log of the server");
        listens();
        throw new IOException($"its process ended with code {(await process.Ended.WaitAsync(cancellation)).Code}");
    }

    private static ConfinedCommand Command(int port)
    {
        var program = Environment.ProcessPath!;
        string[] runtime = Environment.GetEnvironmentVariable("DOTNET_ROOT") is { } root ? [$"DOTNET_ROOT={root}"] : [];
        return new ConfinedCommand(program, [program, "web"], User)
        {
            Variables =
            [
                "HOME=/", "DOTNET_EnableDiagnostics=0", $"DOTNET_GCHeapHardLimit={HeapBytes:x}", IdleMemory.SmallStart,
                .. runtime,
            ],
            OpensPorts = port < FirstFreePort,
            // A flood of requests must not take the processors from Raft, or make the kernel kill the server.
            GivesWay = true,
        };
    }
}
