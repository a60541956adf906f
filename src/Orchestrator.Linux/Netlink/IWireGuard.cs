namespace Orchestrator.Linux.Netlink;

/// <summary>Reads and changes WireGuard devices, which the kernel or a program such as wireguard-go provides.</summary>
public interface IWireGuard : IDisposable
{
    WireGuardDevice Read(string device);

    /// <summary>Sets the private key of a device, 32 random bytes. The device listens on the UDP port
    /// <paramref name="port"/> while it is up.</summary>
    void SetKey(string device, byte[] privateKey, ushort port);

    /// <summary>Adds a peer or changes its settings. An existing encrypted session continues.</summary>
    void Put(string device, WireGuardPeer peer);

    void Remove(string device, WireGuardPeer peer);
}
