using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.DockerApi;
using Orchestrator.DockerApi.BuildKit;
using Orchestrator.DockerApi.Swarm;
using Orchestrator.DockerApi.Wire;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

/// <summary>Serves the Docker API of a real machine in this process. The machine has no token for a cluster.</summary>
internal sealed class DockerLab : IAsyncDisposable
{
    private const uint OwnerOnly = 0x180;
    private readonly MachineLab _machine;
    private readonly SocketListeners _listeners = new SocketListeners();
    private readonly List<IDisposable> _sockets = [];
    private readonly ClusterWatch _watch;
    private readonly BuildKitServer _buildKit;
    private DockerServer? _server;

    private DockerLab(MachineLab machine)
    {
        _machine = machine;
        _watch = new ClusterWatch(() => null, () => { }, machine.UseCases.Events);
        _buildKit = new BuildKitServer(machine.UseCases, machine.Builder);
        Root = Connect(SocketRights.Root);
    }

    public HttpClient Root { get; }

    public Task TryIsolationAsync() => _machine.Engine.Trials.TryAsync(TestContext.Current.CancellationToken);

    /// <summary>Skips the test if root privileges or the needed programs are missing.</summary>
    public static async Task<DockerLab> OpenAsync()
    {
        var machine = await MachineLab.OpenAsync();
        var lab = new DockerLab(machine);
        var routes = DockerRoutes.Create(
            machine.UseCases, machine.Builder, lab._buildKit,
            new SwarmAccess("node", "docker.token", () => null, lab._watch),
            new HostFacts("host", machine.Directory, TimeProvider.System));
        lab._server = await DockerServer.StartAsync(lab._listeners, routes, NullLogger.Instance);
        return lab;
    }

    /// <summary>Opens another socket with these rights, and returns a client for it.</summary>
    public HttpClient Connect(SocketRights rights)
    {
        var path = Path.Combine(_machine.Directory, $"docker{_sockets.Count}.sock");
        _sockets.Add(_listeners.Listen(path, OwnerOnly, clientsMost: 16, () => Task.FromResult(rights)));
        var handler = new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, end) => DialAsync(path, end) };
        var client = new HttpClient(handler) { BaseAddress = new Uri("http://docker"), Timeout = Wait.Limit };
        _sockets.Add(client);
        return client;
    }

    /// <param name="call">The method and the path, such as "GET /info".</param>
    /// <param name="body">The JSON to send.</param>
    /// <param name="client">The client, if it is not that of root.</param>
    public async Task<(int Status, string Text)> AskAsync(string call, string? body = null, HttpClient? client = null)
    {
        var (words, cancellation) = (call.Split(' '), TestContext.Current.CancellationToken);
        using var request = new HttpRequestMessage(new HttpMethod(words[0]), words[1]);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        request.Headers.ExpectContinue = body is not null;
        using var answer = await (client ?? Root).SendAsync(request, cancellation);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(cancellation));
    }

    /// <summary>Makes a call that must succeed, and returns its JSON. An empty answer is an empty object.</summary>
    public async Task<JsonNode> DoAsync(string call, string? body = null, HttpClient? client = null)
    {
        var (status, text) = await AskAsync(call, body, client);
        Assert.True(status < 300, $"{call}: {status} {text}");
        return text.Length == 0 ? new JsonObject() : JsonNode.Parse(text)!;
    }

    public async ValueTask DisposeAsync()
    {
        _sockets.ForEach(socket => socket.Dispose());
        await _buildKit.DisposeAsync();
        if (_server is not null)
            await _server.DisposeAsync();
        await _listeners.DisposeAsync();
        await _watch.DisposeAsync();
        await _machine.DisposeAsync();
    }

    private static async ValueTask<Stream> DialAsync(string path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
