using System.Globalization;
using System.Net;
using Orchestrator.Agent.Networking;
using Orchestrator.Engine;
using Orchestrator.Engine.Networks;
using Orchestrator.Engine.Nfs;
using Orchestrator.Model;

namespace Orchestrator.Agent.Nfs;

/// <summary>Gives the NFS servers and clients of this node their network namespaces.</summary>
internal sealed class NfsLinks(DataPlane dataPlane)
{
    private const string ClientPrefix = "nfs-", ServerPrefix = "nfsd-";
    private const int FirstPort = 20_000, Ports = 10_000;

    private readonly Lock _lock = new Lock();
    private int _turn = Random.Shared.Next(NfsNetworks.LastClient);

    public static bool IsServer(string id) => id.StartsWith(ServerPrefix, StringComparison.Ordinal);

    /// <summary>Returns null unless the namespace is that of a client.</summary>
    public static string? ReplicaOf(string id) =>
        id.StartsWith(ClientPrefix, StringComparison.Ordinal) ? id[ClientPrefix.Length..] : null;

    public static string IdOf(VolumeServer server) =>
        string.Create(CultureInfo.InvariantCulture, $"{ServerPrefix}{server.Revision}-{server.Number}");

    public static string IdOf(string replicaId) => ClientPrefix + replicaId;

    /// <summary>A client of an earlier server at the same address must not reach other files, so the ports differ.
    /// </summary>
    public static int PortOf(VolumeServer server) => FirstPort + (int)(server.Revision % Ports);

    public static IPEndPoint EndpointOf(VolumeClient client) => new IPEndPoint(
        NfsNetworks.ServerOf(client.IsEncrypted, client.NodeNumber, client.Server.Number), PortOf(client.Server));

    public int NodeNumber => dataPlane.NodeNumber;

    public string? FindNetns(string id) => dataPlane.Networks.Find(id)?.NetnsPath;

    /// <returns>The file of the namespace.</returns>
    public Task<string> JoinAsync(VolumeServer server, bool isEncrypted, CancellationToken cancellation) =>
        JoinAsync(
            IdOf(server), isEncrypted, () => NfsNetworks.ServerOf(isEncrypted, NodeNumber, server.Number),
            cancellation);

    /// <returns>The file of the namespace.</returns>
    public Task<string> JoinAsync(string replicaId, bool isEncrypted, CancellationToken cancellation) =>
        JoinAsync(IdOf(replicaId), isEncrypted, () => ChooseClient(isEncrypted), cancellation);

    public Task LeaveAsync(string id) => dataPlane.Networks.DetachAsync(id);

    private async Task<string> JoinAsync(string id, bool isEncrypted, Func<IPAddress> choose, CancellationToken stop)
    {
        var (networks, network) = (dataPlane.Networks, NfsNetworks.IdOf(isEncrypted));
        if (networks.Find(id) is { } known && known.Addresses.ContainsKey(network) && File.Exists(known.NetnsPath))
            return known.NetnsPath;
        await dataPlane.UseNfsAsync(isEncrypted, stop);
        var join = new NetworkJoin(network) { Address = choose() };
        await networks.AttachAsync(id, [join], stop);
        return (await networks.ConnectAsync(id, join, stop)).NetnsPath;
    }

    // The addresses are taken in turn, because several replicas choose before the first one has attached.
    private IPAddress ChooseClient(bool isEncrypted)
    {
        var all = NfsNetworks.ClientsOf(isEncrypted, NodeNumber).ToList();
        lock (_lock)
            return all.Select(_ => all[_turn = (_turn + 1) % all.Count])
                .FirstOrDefault(address => dataPlane.Networks.NetworksOf(address) is null)
                ?? throw new ContainerException($"a node can run at most {all.Count} replicas with shared volumes");
    }
}
