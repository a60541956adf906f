using System.Net;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Networking;

/// <summary>Lists the TCP ports on which a container listens for others. It asks the kernel, so that the program gets
/// no connection that no client has made.</summary>
internal static class ListeningPorts
{
    /// <returns>Null if the kernel cannot list sockets, or the container is gone.</returns>
    public static List<int>? List(string netnsPath)
    {
        try
        {
            using var sockets = Namespaces.InNetwork(netnsPath, () => new ListenerSocket());
            return [.. sockets.ListTcp().Where(each => !IPAddress.IsLoopback(each.Address)).Select(each => each.Port)];
        }
        catch (LinuxException)
        {
            return null;
        }
    }
}
