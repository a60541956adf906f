using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;

namespace Orchestrator.Agent.Routes;

/// <summary>Keeps an <see cref="InnerListener"/> in each replica of a preview, and hands its connections to the process
/// for routes.</summary>
internal sealed class InnerRoutes(Func<IngressClient?> process, ILogger logger) : IDisposable
{
    private readonly ConcurrentDictionary<string, InnerListener> _listeners = [];

    public async Task ServeAsync(string stack, Attachment container)
    {
        if (!PreviewNames.IsPreview(stack) || container.Addresses.Values.FirstOrDefault() is not { } address)
            return;
        var listener = new InnerListener((connection, isTls) => process()?.Send(
            new IngressMessage { InnerClient = new InnerClient { Stack = stack, Address = $"{address}", Tls = isTls } },
            (int)connection.SafeHandle.DangerousGetHandle()));
        if (!_listeners.TryAdd(container.ContainerId, listener))
            return;
        try
        {
            await Task.Run(() => listener.Open(container.NetnsPath));
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            logger.LogError(
                "replica {Replica} cannot reach the routes of its preview: {Error}", container.ContainerId, e.Message);
            Leave(container.ContainerId);
        }
    }

    /// <summary>Closes the sockets, which would keep the container's namespace alive.</summary>
    public void Leave(string containerId)
    {
        if (_listeners.TryRemove(containerId, out var listener))
            listener.Dispose();
    }

    public void Dispose() => _listeners.Keys.ToList().ForEach(Leave);
}
