using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class ReleaseProbeTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(8, "GetAuthority StopStack StopStack")]
    [InlineData(7, "GetAuthority GetClusterInfo StopStack StopStack")]
    public async Task A_user_probes_once_before_the_first_change(int release, string calls)
    {
        using var peer = new Peer(release, ReleaseProbe.ForUser());
        var api = new Api.ApiClient(peer.Channel);
        await api.StopStackAsync(new SwitchStackRequest(), cancellationToken: Stop);
        await api.StopStackAsync(new SwitchStackRequest(), cancellationToken: Stop);
        Assert.Equal(calls, peer.Calls);
    }

    [Fact]
    public async Task A_server_that_names_its_release_in_a_list_gets_no_probe()
    {
        using var peer = new Peer(8, ReleaseProbe.ForUser());
        var api = new Api.ApiClient(peer.Channel);
        await api.ListStacksAsync(new ListStacksRequest(), cancellationToken: Stop);
        await api.StopStackAsync(new SwitchStackRequest(), cancellationToken: Stop);
        Assert.Equal("ListStacks StopStack", peer.Calls);
    }

    [Fact]
    public async Task An_old_server_gets_no_change_and_its_lists_are_refused()
    {
        using var peer = new Peer(6, ReleaseProbe.ForUser());
        var api = new Api.ApiClient(peer.Channel);
        await AssertRefusedAsync(api.StopStackAsync(new SwitchStackRequest(), cancellationToken: Stop).ResponseAsync);
        Assert.Equal("GetAuthority GetClusterInfo", peer.Calls);
        await AssertRefusedAsync(api.ListStacksAsync(new ListStacksRequest(), cancellationToken: Stop).ResponseAsync);
    }

    [Theory]
    [InlineData(8, "GetAuthority Session")]
    [InlineData(7, "GetAuthority ForecastLoss Session")]
    [InlineData(6, "GetAuthority ForecastLoss")]
    public async Task An_agent_opens_no_session_at_an_old_server(int release, string calls)
    {
        using var peer = new Peer(release, ReleaseProbe.ForAgent());
        using var session = new Dispatcher.DispatcherClient(peer.Channel).Session(cancellationToken: Stop);
        var answer = session.ResponseStream.MoveNext(Stop);
        await (release < 7 ? AssertRefusedAsync(answer) : answer);
        Assert.Equal(calls, peer.Calls);
    }

    [Theory]
    [InlineData(7, "Remove Session")]
    [InlineData(6, "Remove")]
    public async Task An_old_agent_gets_no_change(int release, string calls)
    {
        using var peer = new Peer(release, ReleaseProbe.ForEngine());
        using var call = new Dispatcher.DispatcherClient(peer.Channel).Session(cancellationToken: Stop);
        var answer = call.ResponseStream.MoveNext(Stop);
        await (release < 7 ? AssertRefusedAsync(answer) : answer);
        Assert.Equal(calls, peer.Calls);
    }

    [Theory]
    [InlineData("x-orc-release", "0.9.0,0.8.0", "0.9.0")]
    [InlineData("x-orc-protocol", "1-2", "0.7.0")]
    [InlineData("user-agent", "grpcurl", null)]
    public void The_headers_name_the_newest_release_that_the_sender_can_have(
        string header, string value, string? release) =>
        Assert.Equal(release, ReleaseHeader.Read(name => name == header ? value : null));

    private static async Task AssertRefusedAsync(Task call)
    {
        var status = (await Assert.ThrowsAsync<RpcException>(() => call)).Status;
        Assert.Equal(StatusCode.FailedPrecondition, status.StatusCode);
        Assert.Contains("upgrade it to release 0.7.0 first", status.Detail, StringComparison.Ordinal);
    }

    /// <summary>Answers as the release 0.N.0 does.</summary>
    private sealed class Peer : HttpMessageHandler
    {
        private readonly List<string> _calls = [];
        private readonly int _release;

        public Peer(int release, ReleaseProbe probe)
        {
            _release = release;
            var options = new GrpcChannelOptions { HttpHandler = new ProtocolHandler(this) { Probe = probe } };
            Channel = GrpcChannel.ForAddress("http://peer", options);
        }

        public GrpcChannel Channel { get; }

        public string Calls => string.Join(' ', _calls);

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var method = request.RequestUri!.Segments[^1];
            _calls.Add(method);
            var message = method == "GetClusterInfo"
                ? new GetClusterInfoResponse { FormatLevel = _release }.ToByteArray() : [];
            byte[] frame = [0, 0, 0, 0, 0, .. message];
            BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
            var response = new HttpResponseMessage(HttpStatusCode.OK)
            {
                Version = HttpVersion.Version20, Content = new ByteArrayContent(frame),
            };
            response.Content.Headers.ContentType = new("application/grpc");
            response.Headers.Add(_release > 7 ? ReleaseHeader.Name : "x-orc-protocol", _release > 7 ? "0.8.0" : "1-2");
            var (status, detail) = (method, _release) switch
            {
                ("ForecastLoss", < 7) => (StatusCode.PermissionDenied, "unknown call Api/ForecastLoss"),
                ("ForecastLoss", _) => (StatusCode.PermissionDenied, "this request needs another role"),
                ("Remove", < 7) => (StatusCode.Unimplemented, "Service is unimplemented."),
                _ => (StatusCode.OK, ""),
            };
            var ending = status == StatusCode.OK ? response.TrailingHeaders : response.Headers;
            ending.Add("grpc-status", $"{status:D}");
            ending.Add("grpc-message", detail);
            return Task.FromResult(response);
        }

        protected override void Dispose(bool disposing)
        {
            Channel.Dispose();
            base.Dispose(disposing);
        }
    }
}
