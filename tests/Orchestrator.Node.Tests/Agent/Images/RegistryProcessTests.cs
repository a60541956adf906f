using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent;
using Orchestrator.Agent.Images;
using Orchestrator.Http.Serving;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Oci;
using Orchestrator.Tests.Agent.Routes;
using Orchestrator.Tests.Registry;
using Xunit;

namespace Orchestrator.Tests.Agent.Images;

/// <summary>Uses the registry of a cluster through the real process, which has no privileges.</summary>
[AfterGate]
public sealed class RegistryProcessTests
{
    private int _port;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_pushes_and_pulls_through_the_process()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        await using var registry = await ClusterTestRegistry.StartAsync();
        var node = registry.Node;
        var group = $"orc-registry-{Guid.NewGuid():N}";
        var credentials = new SharingCredentials(node.PathOf("process"), SharingProcess.User, BootTime.Provider);
        Directory.CreateDirectory(node.PathOf("arriving"));
        Directory.CreateDirectory(node.PathOf("chunks"));
        var launcher = new UnprivilegedLauncher(
            new("images", SharingProcess.User, SharingProcess.MemoryBytes), group, IngressNode.Program);
        string[] content =
        [
            Path.Combine(node.Store.Root, "blobs"), node.PathOf("arriving"), Path.GetDirectoryName(node.SocketPath)!,
            node.Uploads, node.PathOf("chunks"),
        ];
        try
        {
            await using var process = new SharingProcess(
                4602, launcher, credentials, content, BootTime.Provider, NullLogger.Instance, new OpenPorts(Listen));
            await Wait.UntilAsync(() => process.Describe() is not null);
            await UseAsync(credentials.HashPublicKey());
        }
        finally
        {
            Mounts.Unmount(node.PathOf("process"));
            foreach (var hierarchy in CgroupLayout.Read().All)
                Cgroup.TryRemove(hierarchy.Directory($"/{group}"));
        }
    }

    private async Task UseAsync(byte[] publicKeyHash)
    {
        using var client = Connect(publicKeyHash);
        var blob = Encoding.UTF8.GetBytes(new string('x', 1_000_000));
        var digest = Digest.Of(blob);
        using var pushed = await client.PostAsync(
            new Uri($"/v2/a/blobs/uploads/?digest={digest}", UriKind.Relative), new ByteArrayContent(blob), Stop);
        Assert.True(pushed.StatusCode == HttpStatusCode.Created, await pushed.Content.ReadAsStringAsync(Stop));
        var config = new Descriptor { MediaType = "text/plain", Digest = digest, Size = blob.Length };
        var manifest = new StringContent(
            TestRegistry.Manifest(config), new MediaTypeHeaderValue(MediaTypes.OciManifest));
        using var tagged = await client.PutAsync(new Uri("/v2/a/manifests/1", UriKind.Relative), manifest, Stop);
        Assert.True(tagged.StatusCode == HttpStatusCode.Created, await tagged.Content.ReadAsStringAsync(Stop));

        Assert.Equal(TestRegistry.Manifest(config), await client.GetStringAsync("/v2/a/manifests/1", Stop));
        Assert.Equal(blob, await client.GetByteArrayAsync($"/v2/a/blobs/{digest}", Stop));
        using var unknown = await client.GetAsync(new Uri("/unknown", UriKind.Relative), Stop);
        await TestRegistry.RefusedAsync("404 UNSUPPORTED", unknown);
    }

    private HttpClient Connect(byte[] publicKeyHash)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, peer, _, _) =>
            peer is X509Certificate2 shown
            && SHA256.HashData(shown.PublicKey.ExportSubjectPublicKeyInfo()).SequenceEqual(publicKeyHash);
        var client = new HttpClient(handler) { BaseAddress = new Uri($"https://127.0.0.1:{_port}") };
        client.DefaultRequestHeaders.Authorization =
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String("ann:secret"u8));
        return client;
    }

    private Socket Listen(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Listen();
        _port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        return socket;
    }
}
