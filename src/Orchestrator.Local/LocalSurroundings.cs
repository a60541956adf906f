using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Local;

/// <summary>The objects that all containers of this machine share.</summary>
/// <param name="directory">The directory of the containers' records.</param>
/// <param name="host">Runs code in the machine's network namespace, or in the one that replaces it in a test.</param>
internal sealed class LocalSurroundings(
    string directory, ContainerEngine engine, ImageStore images, IDataPlane dataPlane, NetnsThread host,
    ILogger logger, CancellationToken stopping)
{
    public ContainerEngine Engine { get; } = engine;
    public ImageStore Images { get; } = images;
    public IDataPlane DataPlane { get; } = dataPlane;

    /// <summary>Replaces mounts of the agent's sockets by ones that work again after its restart.</summary>
    public Func<ContainerOptions, ContainerOptions> ProvideSockets { get; init; } = options => options;

    public LocalEvents Events { get; } = new();
    public ILogger Logger { get; } = logger;

    /// <summary>Cancelled when the agent stops. Containers continue to run.</summary>
    public CancellationToken Stopping { get; } = stopping;

    public IReadOnlyList<LocalRecord> Load()
    {
        Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return [.. Directory.EnumerateFiles(directory, "*.container").Select(Load).OfType<LocalRecord>()];
    }

    public void Save(LocalRecord record) =>
        AtomicFile.Write(PathOf(record.Id), record.ToByteArray());

    public void Forget(string id) => DurableFile.Delete(PathOf(id));

    public StoredImage? ImageOf(LocalRecord record) => Digest.TryParse(record.ImageDigest, out var digest) ? Images.Find(digest) : null;

    /// <summary>Returns whether a container can publish the port, because no program of this machine listens on
    /// it.</summary>
    public Task<bool> IsFreeAsync(Protocol protocol, string hostIp, int port) => host.RunAsync(() => TryBind(protocol, hostIp, port) is not null);

    /// <summary>Returns a port that is free now.</summary>
    public Task<int> FreePortAsync(Protocol protocol, string hostIp) => host.RunAsync(() => TryBind(protocol, hostIp, 0) ?? 0);

    private static int? TryBind(Protocol protocol, string hostIp, int port) =>
        protocol == Protocol.Sctp ? TrySctp(hostIp, port) : TryOpen(protocol, hostIp, port);

    // .NET has no SCTP sockets. Instead, bind a UDP socket, which checks that the address belongs to the machine and
    // finds a port number.
    private static int? TrySctp(string hostIp, int port)
    {
        using var sockets = new ListenerSocket();
        var taken = sockets.List().Where(l => l.Protocol == PortProtocol.Sctp).Select(l => l.Port).ToHashSet();
        var number = TryOpen(Protocol.Udp, hostIp, 0);
        var wanted = port == 0 ? number : port;
        return number is null || taken.Contains(wanted!.Value) ? null : wanted;
    }

    private static int? TryOpen(Protocol protocol, string hostIp, int port)
    {
        var udp = protocol == Protocol.Udp;
        var address = hostIp.Length == 0 ? IPAddress.Any : IPAddress.Parse(hostIp);
        try
        {
            using var socket = new Socket(
                address.AddressFamily, udp ? SocketType.Dgram : SocketType.Stream,
                udp ? ProtocolType.Udp : ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(address, port));
            return ((IPEndPoint)socket.LocalEndPoint!).Port;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static LocalRecord? Load(string path)
    {
        try
        {
            return DowngradeGuard.Remove(LocalRecord.Parser.ParseFrom(File.ReadAllBytes(path)), r => r.Spec?.Container);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private string PathOf(string id) => Path.Combine(directory, id + ".container");
}
