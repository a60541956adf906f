using System.Net;
using System.Net.Sockets;
using Orchestrator.Execution;
using Orchestrator.Local.Health;

namespace Orchestrator.Local.UseCases;

/// <summary>Connects to ports of containers, also to those that are not published.</summary>
internal sealed class ContainerPorts(LocalTable table, ContainerNames names)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    /// <summary>Connects from inside the container, because a program may listen only on loopback.</summary>
    public async Task<Socket> ConnectAsync(string name, int port, CancellationToken cancellation)
    {
        if (port is < 1 or > IPEndPoint.MaxPort)
            throw LocalRefusal.Invalid($"port {port}: expected a number from 1 to {IPEndPoint.MaxPort}");
        var container = names.Find(name);
        var netns = container.HasOwnNetwork ? $"/proc/{container.Running.Record.Process!.Pid}/ns/net" : null;
        var own = table.Around.DataPlane.Networks.Find(container.Running.Id)?.Addresses.Values ?? [];
        foreach (var address in own.Prepend(IPAddress.Loopback))
            if (await TryConnectAsync(new(address, netns), port, cancellation) is { } socket)
                return socket;
        throw LocalRefusal.Conflict($"no program of {container.Name} accepts connections on TCP port {port}");
    }

    private static async Task<Socket?> TryConnectAsync(ProbeTarget target, int port, CancellationToken cancellation)
    {
        using var late = new TimeLimit(s_patience, cancellation);
        try
        {
            return await target.ConnectAsync(port, late.Token);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }
}
