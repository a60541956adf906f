using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Asks a client for its files, secrets and logins, and gives it the outputs of a build.</summary>
internal sealed class ClientSession : IDisposable
{
    private const string Files = "moby.filesync.v1";
    private const int MessageBytesMost = 16 << 20;

    private readonly GrpcChannel _channel;
    private readonly CallInvoker _calls;
    private Stream? _connection;

    public ClientSession(Stream connection, string projectKey)
    {
        (_connection, ProjectKey) = (connection, projectKey);
        var handler = new SocketsHttpHandler
        {
            UseProxy = false, InitialHttp2StreamWindowSize = 4 << 20,
            ConnectCallback = (_, _) => ValueTask.FromResult(
                Interlocked.Exchange(ref _connection, null) ?? throw new IOException("the client has left")),
        };
        _channel = GrpcChannel.ForAddress("http://client", new GrpcChannelOptions
        {
            HttpHandler = handler, DisposeHttpClient = true, MaxReceiveMessageSize = MessageBytesMost,
        });
        _calls = _channel.CreateCallInvoker();
    }

    /// <summary>A text that is the same for all builds of one directory.</summary>
    public string ProjectKey { get; }

    public AsyncDuplexStreamingCall<FilePacket, FilePacket> ReadFiles(Metadata headers, CancellationToken stop) =>
        Open<FilePacket>($"{Files}.FileSync", "DiffCopy", headers, stop);

    /// <param name="exporter">The place of the output in the client's list.</param>
    public AsyncDuplexStreamingCall<T, T> WriteOutput<T>(int exporter, CancellationToken stop)
        where T : class, IMessage<T>, new() => Open<T>(
            $"{Files}.FileSend", "DiffCopy", new Metadata { { "buildkit-attachable-exporter-id", $"{exporter}" } },
                stop);

    /// <summary>Reads a context that the client has got as an archive on its standard input.</summary>
    public Stream ReadUpload(Uri url, CancellationToken stop) => AsStream(Open<Piece>(
        "moby.upload.v1.Upload", "Pull", new Metadata { { "urlpath", url.AbsolutePath }, { "urlhost", url.Host } },
            stop));

    public async Task<ReadOnlyMemory<byte>?> FindSecretAsync(string id, CancellationToken stop) =>
        (await TryAskAsync<Piece>("moby.buildkit.secrets.v1.Secrets", "GetSecret", id, stop))?.Data.Memory;

    public async Task<bool> HasSshAgentAsync(string id, CancellationToken stop) =>
        await TryAskAsync<NoFields>("moby.sshforward.v1.SSH", "CheckAgent", id, stop) is not null;

    public Stream ConnectSsh(string id, CancellationToken stop) => AsStream(
        Open<Piece>("moby.sshforward.v1.SSH", "ForwardAgent", new Metadata { { "buildkit.ssh.id", id } }, stop));

    public async Task<RegistryLogin?> FindLoginAsync(string registry, CancellationToken stop)
    {
        var host = registry == ImageReference.DefaultRegistry ? "registry-1.docker.io" : registry;
        return await TryAskAsync<ClientLogin>($"{Files}.Auth", "Credentials", host, stop) switch
        {
            null or { Secret: "" } => null,
            { User: "" } token => new RegistryLogin { IdentityToken = token.Secret },
            var login => new RegistryLogin { Username = login.User, Password = login.Secret },
        };
    }

    public void Dispose() => _channel.Dispose();

    private static PieceStream AsStream(AsyncDuplexStreamingCall<Piece, Piece> call) =>
        new PieceStream(call.ResponseStream, call.RequestStream, call);

    private static Marshaller<T> MarshallerOf<T>()
        where T : class, IMessage<T>, new() =>
        Marshallers.Create(message => message.ToByteArray(), new MessageParser<T>(() => new T()).ParseFrom);

    private AsyncDuplexStreamingCall<T,
        T> Open<T>(string service, string name, Metadata headers, CancellationToken stop)
        where T : class, IMessage<T>, new() => _calls.AsyncDuplexStreamingCall(
            new Method<T, T>(MethodType.DuplexStreaming, service, name, MarshallerOf<T>(), MarshallerOf<T>()), null,
            new CallOptions(headers, cancellationToken: stop));

    // Clients have no common status for "I do not have that".
    private async Task<T?> TryAskAsync<T>(string service, string name, string about, CancellationToken stop)
        where T : class, IMessage<T>, new()
    {
        try
        {
            return await _calls.AsyncUnaryCall(
                new Method<Named, T>(MethodType.Unary, service, name, MarshallerOf<Named>(), MarshallerOf<T>()), null,
                new CallOptions(cancellationToken: stop), new Named { Name = about });
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.Unimplemented
            || (e.StatusCode == StatusCode.Unknown && name != "GetSecret"))
        {
            return null;
        }
    }
}
