using System.Net;
using Orchestrator.Engine;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;

namespace Orchestrator.Local.Builds;

/// <summary>Gives the RUN steps of image builds the same networks as `orc run`.</summary>
internal sealed class BuildNetworks(IDataPlane dataPlane, UserNamespaces users)
{
    /// <summary>Connects the container of a RUN step to a network. The engine calls this method as a <see
    /// cref="BuildNetworkSource"/>.</summary>
    /// <exception cref="ContainerException">The network or an entry of <paramref name="hosts"/> cannot be
    /// used.</exception>
    public async Task<BuildNetwork> AttachAsync(
        string container, string network, IReadOnlyList<string> hosts, IReadOnlyList<string>? egress,
        CancellationToken cancellation)
    {
        if (network == "host" && egress is not null)
            throw new ContainerException(
                "the network host would bypass the egress list of the cluster's owner; use the default network");
        if (network is "host" or "none")
            return new BuildNetwork
            {
                IsHost = network == "host",
                Hosts = [.. hosts.Select(h => HostOf(h, IPAddress.Loopback))],
            };
        network = dataPlane.Bridges.Resolve(network);
        Check(network);
        var join = new NetworkJoin(LocalNetworks.IdOf(network));
        var attachment = await dataPlane.AwaitAddressesAsync(
            () => dataPlane.Networks.AttachAsync(container, [join], users.Find(container)?.Path, cancellation),
            cancellation);
        try
        {
            await dataPlane.ServeStepAsync(attachment, egress);
            // Only a chosen network has neighbours whose names a step may need.
            if (join.NetworkId != MachineNetwork.Id)
                await dataPlane.PublishLocalAsync(attachment, RecordOf(container, network));
            return new BuildNetwork
            {
                Namespace = attachment.NetnsPath,
                Hosts = [.. hosts.Select(h => HostOf(h, attachment.Gateway))],
                Dns = new DnsOptions(attachment.DnsServer is { } server ? [server] : [], []),
                DetachAsync = () => DetachAsync(container),
            };
        }
        catch
        {
            await DetachAsync(container);
            throw;
        }
    }

    private static LocalRecord RecordOf(string container, string network) => new LocalRecord
    {
        Id = container, Name = container, Spec = new LocalSpec { Network = network, Container = new ContainerSpec() },
    };

    private async Task DetachAsync(string container)
    {
        await dataPlane.UnpublishLocalAsync(container);
        await dataPlane.DetachAsync(container);
    }

    private void Check(string network)
    {
        if (!LocalNetworks.AreJoined(network))
            throw new ContainerException(
                $"network \"{network}\": a build accepts none, host and the name of a network");
        try
        {
            LocalNetworks.Check(network, dataPlane);
        }
        catch (LocalRefusal e)
        {
            throw new ContainerException(e.Message, e);
        }
    }

    private static HostEntry HostOf(string entry, IPAddress? gateway)
    {
        var separator = entry.AsSpan().IndexOfAny('=', ':');
        var text = separator < 0 ? "" : entry[(separator + 1)..].Trim('[', ']');
        var address = text == "host-gateway" ? gateway : IPAddress.TryParse(text, out var parsed) ? parsed : null;
        return separator > 0 && address is not null ? new HostEntry(address, entry[..separator])
            : throw new ContainerException($"extra host \"{entry}\": expected NAME=ADDRESS");
    }
}
