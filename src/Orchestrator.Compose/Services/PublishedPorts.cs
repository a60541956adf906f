using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>
/// Collects the published ports of all services in the files, to find ports that are published twice.
/// </summary>
internal sealed class PublishedPorts
{
    private readonly Dictionary<(int Published, Protocol Protocol), List<(PortSpec Port, string Service, Field Field)>> _taken = [];

    public void Add(PortSpec port, string service, Field field)
    {
        if (port.Published == 0 || port.PublishedLast > 0)
            return;
        var key = (port.Published, port.Protocol);
        if (!_taken.TryGetValue(key, out var others))
            _taken[key] = others = [];
        others.Add((port, service, field));
    }

    /// <summary>Opens a known port to both address families, if this one differs from it only by the family.</summary>
    public bool TryJoinFamilies(PortSpec port, string service)
    {
        if (port.HostIp is not (Ports.AllIpv4 or Ports.AllIpv6))
            return false;
        var twin = new PortSpec(port) { HostIp = port.HostIp == Ports.AllIpv4 ? Ports.AllIpv6 : Ports.AllIpv4 };
        var known = _taken.GetValueOrDefault((port.Published, port.Protocol))
            ?.Find(other => other.Service == service && other.Port.Equals(twin)).Port;
        known?.HostIp = "";
        return known is not null;
    }

    /// <summary>Reports ports that are published twice.</summary>
    public void Check()
    {
        foreach (var users in _taken.Values)
            for (var i = 1; i < users.Count; i++)
                if (users.Take(i).FirstOrDefault(o => Ports.Clash(o.Port, users[i].Port, o.Service == users[i].Service))
                    is { Port: { } port } other)
                    users[i].Field.Refuse($"port {port.Published}/{port.Protocol.ToString().ToLowerInvariant()} is already published by service \"{other.Service}\" at {other.Field.Node.At.Origin?.File}:{other.Field.Node.At.Line}; publish another");
    }

    /// <summary>
    /// Forgets the ports of a service that does not really publish them, so that they cause no conflict. An example is
    /// a service that uses the network of its node.
    /// </summary>
    public void Remove(string service)
    {
        foreach (var users in _taken.Values)
            users.RemoveAll(u => u.Service == service);
    }

    /// <summary>Returns the first service that publishes this TCP port, or null if there is none.</summary>
    public (string Service, Field Field)? Find(int port) =>
        _taken.GetValueOrDefault((port, Protocol.Tcp)) is [var first, ..] ? (first.Service, first.Field) : null;
}
