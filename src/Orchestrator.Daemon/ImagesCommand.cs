using System.CommandLine;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Oci.Sharing;
using Orchestrator.Registry;
using Orchestrator.Registry.Clustering;
using Orchestrator.Registry.Sharing;

namespace Orchestrator.Daemon;

/// <summary>
/// The command <c>orcd images</c>, which serves the images of this node to other machines. Only an agent starts this
/// command. It runs without privileges, and gets its sockets and directories from the agent as open descriptors.
/// </summary>
internal static class ImagesCommand
{
    private const int Control = 3, Socket = 4, Blobs = 5, Arriving = 6, Registry = 7, Uploads = 8, Chunks = 9;
    private const int Credentials = 10;

    public static Command Create()
    {
        var command = new Command("images", "Serves images to other machines; the agent starts it.") { Hidden = true };
        command.SetAction((_, _) => DaemonProcess.RunAsync(LogLevel.Warning, RunAsync, _ => false));
        return command;
    }

    private static async Task RunAsync(ILoggerFactory loggers, CancellationToken stop)
    {
        await using var control = new FileStream(new SafeFileHandle(Control, true), FileAccess.Read, 0);
        var key = new byte[BlobTicket.KeySize];
        await control.ReadExactlyAsync(key, stop);
        using var registry = ClusterFront.Create(
            $"{PathOf(Registry)}/agent.sock", new(PathOf(Blobs), PathOf(Arriving), PathOf(Uploads)),
            new RegistryLimits(), loggers);
        var options = new NodeImagesOptions
        {
            Socket = Socket,
            Blobs = PathOf(Blobs),
            Arriving = PathOf(Arriving),
            Chunks = PathOf(Chunks),
            Credentials = PathOf(Credentials),
            Tunnel = $"{PathOf(Registry)}/{PeerPaths.TunnelSocket}",
            TicketKey = key,
            Time = BootTime.Provider,
            Registry = registry.HandleAsync,
        };
        // Do not dispose this object, because the end of the process closes all connections anyway.
        var images = await NodeImages.StartAsync(options, loggers);
        // Wait until the agent's end of the pipe closes. This happens when the agent ends, and this process must then
        // end, too.
        var agent = control.ReadAsync(new byte[1], stop).AsTask();
        await await Task.WhenAny(images.AwaitIdleAsync(stop), agent);
    }

    private static string PathOf(int directory) => $"/proc/self/fd/{directory}";
}
