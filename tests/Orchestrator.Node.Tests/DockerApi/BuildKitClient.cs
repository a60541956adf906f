using System.IO.Pipelines;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orchestrator.DockerApi.BuildKit;
using Orchestrator.DockerApi.Wire;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

/// <summary>Makes the calls of buildx on the socket of a lab. Unlike buildx, it can fail at a chosen step.</summary>
internal sealed class BuildKitClient : IAsyncDisposable
{
    private const string Control = "moby.buildkit.v1.Control", Bridge = "moby.buildkit.v1.frontend.LLBBridge";

    private readonly DockerLab _lab;
    private readonly SocketListeners _sessions = new();
    private readonly WebApplication _server;
    private readonly GrpcChannel _channel;
    private Stream? _session;
    private string _id = "none";

    private BuildKitClient(DockerLab lab)
    {
        var host = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        host.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(_sessions.EndPoint, listen => listen.Protocols = HttpProtocols.Http2);
            (kestrel.Limits.MinRequestBodyDataRate, kestrel.Limits.MinResponseDataRate) = (null, null);
        });
        host.Services.RemoveAll<IConnectionListenerFactory>().AddSingleton<IConnectionListenerFactory>(_sessions);
        (_lab, _server) = (lab, host.Build());
        _server.Run(Session.HandleAsync);
        _channel = GrpcChannel.ForAddress("http://docker", new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, _) => DialAsync("/grpc") },
            DisposeHttpClient = true,
        });
    }

    public SessionServices Session { get; } = new();

    public JobRequest Job { get; } = new() { Exporters = { Output("local"), Output("tar") } };

    public FrontendRequest Frontend { get; } = new() { Frontend = "dockerfile.v0" };

    public static async Task<BuildKitClient> OpenAsync()
    {
        var client = new BuildKitClient(await DockerLab.OpenAsync());
        await client._server.StartAsync();
        return client;
    }

    public void CutSession() => _session?.Dispose();

    /// <summary>Builds with a new session. All calls have ended when it returns or throws.</summary>
    public async Task<List<Progress>> BuildAsync()
    {
        _id = Guid.NewGuid().ToString();
        await using var session = _session = await DialAsync("/session");
        _sessions.TryAdd(new DefaultConnectionContext
        {
            Transport = new Duplex(PipeReader.Create(session), PipeWriter.Create(session)),
        });
        var progress = CallAsync("Status", new Named { Name = _id }, Progress.Parser);
        var job = CallAsync("Solve", new JobRequest(Job) { Id = _id, Session = _id }, JobResult.Parser);
        await Task.WhenAll(job, progress, RunFrontendAsync());
        return await progress;
    }

    public async Task<List<T>> CallAsync<T>(
        string name, IMessage request, MessageParser<T> parser, string service = Control)
        where T : class, IMessage<T>
    {
        var bytes = Marshallers.Create(message => message, message => message);
        using var call = _channel.CreateCallInvoker().AsyncServerStreamingCall(
            new Method<byte[], byte[]>(MethodType.ServerStreaming, service, name, bytes, bytes), null,
            new CallOptions(new Metadata { { "buildkit-controlapi-buildid", _id } }, DateTime.UtcNow + Wait.Limit),
            request.ToByteArray());
        return await call.ResponseStream.ReadAllAsync().Select(answer => parser.ParseFrom(answer)).ToListAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _server.StopAsync(new CancellationToken(canceled: true));
        await _server.DisposeAsync();
        await _sessions.DisposeAsync();
        await _lab.DisposeAsync();
    }

    private static TypedOptions Output(string type) => new() { Type = type };

    private async Task RunFrontendAsync()
    {
        var end = new FrontendEnd();
        try
        {
            await CallAsync("Ping", new NoFields(), Abilities.Parser, Bridge);
            end.Result = (await CallAsync("Solve", Frontend, FrontendAnswer.Parser, Bridge))[0].Result;
            Session.BeforeStep("return");
        }
        catch (RpcException e)
        {
            end.Error = new FrontendError { Message = e.Status.Detail };
        }
        await CallAsync("Return", end, NoFields.Parser, Bridge);
    }

    private async ValueTask<Stream> DialAsync(string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Headers =
            {
                { "Connection", "Upgrade" }, { "Upgrade", "h2c" }, { "X-Docker-Expose-Session-Uuid", _id },
                { "X-Docker-Expose-Session-Sharedkey", "project" },
            },
        };
        var answer = await _lab.Root.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.SwitchingProtocols, answer.StatusCode);
        return await answer.Content.ReadAsStreamAsync();
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
