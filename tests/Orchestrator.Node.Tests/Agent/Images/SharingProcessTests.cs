using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Agent;
using Orchestrator.Agent.Images;
using Orchestrator.Http.Serving;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Sharing;
using Orchestrator.Tests.Agent.Routes;
using Xunit;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Tests.Agent.Images;

/// <summary>Reads blobs from the real process, which the agent's part starts.</summary>
[AfterGate]
public sealed class SharingProcessTests : IAsyncDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-sharing-");
    private readonly SharingProcess _process;
    private int _port;

    public SharingProcessTests()
    {
        if (!Environment.IsPrivilegedProcess)
            Assert.Skip("needs root");
        // Other users must not reach the images of a node.
        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        File.SetUnixFileMode(_directory.FullName, owner);
        Directory.CreateDirectory(Path.Combine(Blobs, "sha256"));
        foreach (var directory in new[] { Arriving, AgentSocket, Uploads, Chunks })
            Directory.CreateDirectory(directory);
        var launcher = new UnprivilegedLauncher(
            new("images", SharingProcess.User, SharingProcess.MemoryBytes), _directory.Name, IngressNode.Program);
        var credentials = new SharingCredentials(
            Path.Combine(_directory.FullName, "credentials"), SharingProcess.User, BootTime.Provider);
        _process = new SharingProcess(
            4602, launcher, credentials, [Blobs, Arriving, AgentSocket, Uploads, Chunks], BootTime.Provider,
            NullLogger.Instance, new OpenPorts(Listen));
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Blobs => Path.Combine(_directory.FullName, "blobs");

    private string AgentSocket => Path.Combine(_directory.FullName, "socket");

    private string Uploads => Path.Combine(_directory.FullName, "uploads");

    private string Chunks => Path.Combine(_directory.FullName, "chunks");

    private string Arriving => Path.Combine(_directory.FullName, "arriving");

    [Fact]
    public async Task Another_node_reads_a_blob()
    {
        var (content, blob) = Blob(3_000_000);
        await File.WriteAllBytesAsync(Path.Combine(Blobs, "sha256", blob.Digest.Hex), content, Stop);

        Assert.Equal(content, await CopyAsync(blob, await PeerAsync(blob.Digest)));
    }

    [Fact]
    public async Task A_blob_is_read_while_it_arrives()
    {
        var (content, blob) = Blob(1_000_000);
        var path = Path.Combine(Arriving, blob.Digest.Hex);
        using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.ReadWrite);
        using var progress = File.OpenHandle(
            path + ArrivalProgress.Extension, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.ReadWrite);
        ArrivalProgress.WriteSize(progress, content.Length);
        var peer = await PeerAsync(blob.Digest);
        var begun = new TaskCompletionSource();
        RandomAccess.Write(file, content.AsSpan(0, 400_000), 0);
        ArrivalProgress.Write(progress, 400_000, ArrivalState.Arriving);

        var copy = CopyAsync(blob, peer, begun);
        await begun.Task.WaitAsync(Stop);
        RandomAccess.Write(file, content.AsSpan(400_000), 400_000);
        ArrivalProgress.Write(progress, content.Length, ArrivalState.Complete);

        Assert.Equal(content, await copy);
    }

    [Fact]
    public async Task Nobody_reads_a_blob_without_a_ticket_for_it()
    {
        var (content, blob) = Blob(1000);
        await File.WriteAllBytesAsync(Path.Combine(Blobs, "sha256", blob.Digest.Hex), content, Stop);
        var peer = await PeerAsync(Digest.Of("another blob"u8));

        using var copy = new PeerCopy(blob, new MemoryStream(), new Progress<long>(), BootTime.Provider);

        // This answer means that the ticket was refused.
        Assert.Equal("", await copy.TryContinueAsync(peer, Stop));
        Assert.Equal(0, copy.Received);
    }

    [Fact]
    public async Task A_node_with_another_key_is_refused()
    {
        var (content, blob) = Blob(1000);
        await File.WriteAllBytesAsync(Path.Combine(Blobs, "sha256", blob.Digest.Hex), content, Stop);
        var peer = await PeerAsync(blob.Digest);
        peer.PublicKeyHash = ByteString.CopyFrom(new byte[32]);

        using var copy = new PeerCopy(blob, new MemoryStream(), new Progress<long>(), BootTime.Provider);

        Assert.NotNull(await copy.TryContinueAsync(peer, Stop));
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        Mounts.Unmount(Path.Combine(_directory.FullName, "credentials"));
        _directory.Delete(recursive: true);
        foreach (var hierarchy in CgroupLayout.Read().All)
            Cgroup.TryRemove(hierarchy.Directory($"/{_directory.Name}"));
    }

    private static (byte[] Content, Descriptor Blob) Blob(int size)
    {
        var content = new byte[size];
        new Random(size).NextBytes(content);
        return (content, new Descriptor { Digest = Digest.Of(content), Size = size });
    }

    private async Task<BlobPeer> PeerAsync(Digest blob)
    {
        await Wait.UntilAsync(() => _process.Describe() is not null || _process.Troubles.Any());
        var port = _process.Describe();
        Assert.True(port is not null, string.Join('\n', _process.Troubles));
        return new BlobPeer
        {
            NodeId = "other",
            Address = $"127.0.0.1:{_port}",
            PublicKeyHash = port.PublicKeyHash,
            Ticket = BlobTicket.Make(port.TicketKey.Span, "reader", blob, port.ClockMs + 60_000),
        };
    }

    private static async Task<byte[]> CopyAsync(Descriptor blob, BlobPeer peer, TaskCompletionSource? begun = null)
    {
        using var to = new MemoryStream();
        using var copy = new PeerCopy(blob, to, new Begun(begun), BootTime.Provider);
        Assert.Null(await copy.TryContinueAsync(peer, Stop));
        return to.ToArray();
    }

    private Socket Listen(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Listen();
        _port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        return socket;
    }

    private sealed class Begun(TaskCompletionSource? begun) : IProgress<long>
    {
        public void Report(long value) => begun?.TrySetResult();
    }
}
