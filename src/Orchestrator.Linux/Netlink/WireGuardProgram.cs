using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Orchestrator.Linux.Netlink;

/// <summary>Reads and changes the devices of a program such as wireguard-go, for kernels without WireGuard. The
/// protocol of its Unix socket is described at wireguard.com/xplatform.</summary>
/// <param name="directory">The directory in which the program has a socket for each device.</param>
public sealed class WireGuardProgram(string directory = "/run/wireguard") : IWireGuard
{
    private const int PatienceMs = 5000;

    public WireGuardDevice Read(string device)
    {
        var (key, peers) = ((string?)null, new List<WireGuardPeer>());
        foreach (var (name, value) in Ask(device, "get=1\n"))
        {
            if (name == "private_key")
                key = Convert.ToBase64String(Curve25519.PublicKeyOf(Convert.FromHexString(value)));
            else if (name == "public_key")
                peers.Add(new WireGuardPeer(Convert.ToBase64String(Convert.FromHexString(value)), null, []));
            else if (peers.Count > 0)
                peers[^1] = With(peers[^1], name, value);
        }
        return new WireGuardDevice(key, peers);
    }

    public void SetKey(string device, byte[] privateKey, ushort port) =>
        Ask(device, $"set=1\nprivate_key={Convert.ToHexStringLower(privateKey)}\nlisten_port={port}\n");

    public void Put(string device, WireGuardPeer peer) => Change(
        device, peer,
        (peer.Endpoint is null ? "" : $"endpoint={peer.Endpoint}\n")
        + $"persistent_keepalive_interval={peer.KeepaliveSeconds}\nreplace_allowed_ips=true\n"
        + string.Concat(peer.Inside.Select(address => $"allowed_ip={address}/32\n")));

    public void Remove(string device, WireGuardPeer peer) => Change(device, peer, "remove=true\n");

    public void Dispose()
    {
    }

    private static WireGuardPeer With(WireGuardPeer peer, string name, string value) => name switch
    {
        "endpoint" => peer with { Endpoint = IPEndPoint.Parse(value) },
        "allowed_ip" => peer with { Inside = [.. peer.Inside, IPNetwork.Parse(value).BaseAddress] },
        "persistent_keepalive_interval" =>
            peer with { KeepaliveSeconds = int.Parse(value, CultureInfo.InvariantCulture) },
        _ => peer,
    };

    private void Change(string device, WireGuardPeer peer, string settings) =>
        Ask(device, $"set=1\npublic_key={Convert.ToHexStringLower(Convert.FromBase64String(peer.Key))}\n{settings}");

    private List<(string Name, string Value)> Ask(string device, string request)
    {
        var path = Path.Combine(directory, $"{device}.sock");
        using var reader = new StreamReader(Send(path, request));
        var answer = new List<(string Name, string Value)>();
        while (reader.ReadLine()?.Split('=', 2) is [var name, var value])
            answer.Add((name, value));
        if (answer is [.., ("errno", "0")])
            return answer;
        throw new IOException(answer is [.., ("errno", var error)]
            ? $"the WireGuard program at {path} refuses a request with error {error}"
            : $"the WireGuard program at {path} has ended its answer early");
    }

    private static NetworkStream Send(string path, string request)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
        {
            SendTimeout = PatienceMs, ReceiveTimeout = PatienceMs,
        };
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            socket.Send(Encoding.ASCII.GetBytes($"{request}\n"));
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new IOException($"the WireGuard program at {path} does not answer: {e.Message}", e);
        }
    }
}
