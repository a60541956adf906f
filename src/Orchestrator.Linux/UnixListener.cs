using System.Net.Sockets;

namespace Orchestrator.Linux;

public static class UnixListener
{
    public const uint OwnerOnly = 0x180;

    /// <summary>Makes a socket in the place of a leftover one. It gets its rights before it listens, so no other user
    /// can connect in between. Disposing it deletes the path.</summary>
    /// <param name="owner">The user and group of the socket, if it is not this process's own.</param>
    public static Socket Open(string path, uint mode = OwnerOnly, (uint Uid, uint Gid)? owner = null)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            File.Delete(path);
            socket.Bind(new UnixDomainSocketEndPoint(path));
            FileSystem.ChangeMode(path, mode);
            if (owner is var (uid, gid))
                FileSystem.ChangeOwner(path, uid, gid);
            socket.Listen();
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
