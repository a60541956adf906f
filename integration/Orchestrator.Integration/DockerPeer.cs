using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>The real Docker Engine and an agent, which run side by side by docker/peer.sh.</summary>
internal sealed class DockerPeer : IAsyncDisposable
{
    private readonly string _directory = $"/tmp/orc-peer-{Guid.NewGuid():N}"[..22];

    public DockerPeer()
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(10));
        (Docker, Agent) = (Connect($"{_directory}/peer/docker.sock"), Connect($"{_directory}/run/docker.sock"));
    }

    public HttpClient Docker { get; }

    public HttpClient Agent { get; }

    public async Task RunAsync(string verb) => (await TestCommands.RunAsync(
        Path.Combine(SourceTree.Root, "integration/docker/peer.sh"), [verb, _directory],
        new Dictionary<string, string> { ["ORC_BIN"] = SourceTree.Programs })).Succeeded();

    public async ValueTask DisposeAsync()
    {
        Docker.Dispose();
        Agent.Dispose();
        await RunAsync("down");
    }

    public static async Task<JsonNode> CallAsync(HttpClient engine, HttpMethod method, string path,
        JsonNode? body = null)
    {
        using var request = new HttpRequestMessage(method, $"/v1.45/{path}");
        if (body is not null)
            request.Content = new StringContent(body.ToJsonString(), new MediaTypeHeaderValue("application/json"));
        using var answer = await engine.SendAsync(request, TestContext.Current.CancellationToken);
        var text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.True(answer.IsSuccessStatusCode,
            $"{answer.Headers.Server} {method} {path}: {text} for {body?.ToJsonString()}");
        return text.Length == 0 ? new JsonObject() : JsonNode.Parse(text)!;
    }

    private static HttpClient Connect(string path) => new HttpClient(new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectCallback = async (_, cancellation) =>
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
    })
    {
        BaseAddress = new Uri("http://docker"), Timeout = Wait.Limit,
    };
}
